package io.flotilla.engine;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.replica.Replica;
import io.flotilla.spi.Transport;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Passes connection changes and the messages of other hosts to the parts of a step worker. Owned by that worker. */
record PeerEvents(WorkerParts parts, PeerIncarnations peers) {
    void deliver(WorkerEvent event) {
        if (event instanceof WorkerEvent.FromHost received) {
            onMessage(received.message(), received.hostId());
        } else if (event instanceof WorkerEvent.Destroyed destroyed) {
            onDestroyed(destroyed.group());
        } else if (event instanceof WorkerEvent.Unreachable lost) {
            onUnreachable(lost.hostId());
        } else if (event instanceof WorkerEvent.ConnectionRefused refused) {
            parts.hibernation.onConnectionRefused(refused.hostId());
        } else if (event instanceof WorkerEvent.ResponsesLost lost) {
            parts.router.onResponsesLost(lost.hostId());
            parts.server.onDisconnected(lost.hostId());
            parts.bootstrapChecks.onConnected(lost.hostId());
            parts.groupLists.onConnectionChanged(lost.hostId());
        } else if (event instanceof WorkerEvent.Connected connected) {
            onConnected(connected.hostId());
        } else if (event instanceof WorkerEvent.PinsChanged) {
            parts.lifecycle.onPinsChanged();
        }
    }

    private void onMessage(HostMessage message, String from) {
        if (message instanceof HostMessage.Pulse pulse) {
            parts.hibernation.onPulse(pulse, from);
        } else if (message instanceof HostMessage.Support support) {
            parts.hibernation.onSupport(support, from);
        } else if (message instanceof HostMessage.BootstrapConflict other) {
            parts.conflicts.onConflict(other, from);
        } else if (message instanceof HostMessage.RemovalQuery query) {
            parts.deletion.answerIfDestroyed(query.groupId(), from);
            parts.removalProbe.onQuery(query, from);
        } else if (message instanceof HostMessage.LeaderLookup wanted) {
            parts.deletion.answerIfDestroyed(wanted.groupId(), from);
            parts.referrals.beforeResponse(from, parts.timers.nowNs());
            parts.server.serveLookup(wanted.groupId(), from);
            wakeIfQueued(wanted.groupId());
        } else if (message instanceof HostMessage.LeaderLookupResponse response) {
            parts.router.onLookupResponse(response, from);
        } else if (message instanceof HostMessage.InitialMemberQuery query) {
            if (!parts.deletion.answerIfDestroyed(query.groupId(), from)) {
                parts.memberChecks.onQuery(query, from);
            }
        } else if (message instanceof HostMessage.InitialMemberAnswer answer) {
            parts.memberStarts.onAnswer(answer, from);
        } else if (message instanceof HostMessage.GroupListQuery query) {
            parts.groupLists.onQuery(query.store(), from);
        } else if (message instanceof HostMessage.BootstrapQuery query) {
            parts.memberChecks.onBootstrapQuery(query, from);
        } else if (message instanceof HostMessage.BootstrapAnswer answer) {
            parts.bootstrapQueries.onAnswer(answer, from);
        }
    }

    /**
     * Resends two announcements, in case a frame was lost: the store incarnation that this host has persisted for each
     * peer, and the features of hosts that are down and cannot announce their own. Also measures the round trips,
     * and refreshes the group lists. Called about once a second.
     */
    void repeatAnnouncements() {
        Map<String, Transport.ConnectionInfo> connections =
                new TreeMap<>(parts.context.links().transport().connections());
        Set<String> connected = new TreeSet<>();
        connections.forEach((host, connection) -> {
            Long pin = peers.durablePin(host);
            if (pin != null && connection.connected()) {
                parts.outbound.probe(host);
                parts.outbound.send(host, new HostMessage.Pinned(pin));
                requestGroupList(host);
                connected.add(host);
            }
        });
        parts.groupLists.refreshAll(connected);
        for (HostMessage.PeerFeatures report : peers.reports().all()) {
            Transport.ConnectionInfo own = connections.get(report.hostId());
            if (own != null && !own.connected()) {
                connections.forEach((host, connection) -> {
                    if (connection.connected()) {
                        parts.outbound.send(host, report);
                    }
                });
            }
        }
    }

    /** Lets a queued replica bypass the election pacer, because a caller on another host waits for its group. */
    private void wakeIfQueued(long groupId) {
        Replica replica = parts.groups.find(groupId);
        if (replica != null && replica.sleep().isQueued()) {
            parts.hibernation.onRequest(replica);
        }
    }

    private void onDestroyed(HostMessage.Destroyed group) {
        Replica replica = group.groupUid() == HostMessage.Destroyed.ANY_UID
                ? parts.groups.find(group.groupId())
                : parts.groups.find(group.groupId(), group.groupUid());
        if (replica != null) {
            replica.destroy();
        } else {
            parts.context.events().onDestroyedWhileInactive(group);
        }
        parts.memberStarts.onDestroyed(group.groupId(), group.groupUid());
        parts.router.onDestroyed(group.groupId());
    }

    private void onUnreachable(String host) {
        parts.groups.leaders().onUnreachable(host);
        parts.router.onUnreachable(host);
        parts.groupLists.onConnectionChanged(host);
        parts.server.onDisconnected(host);
    }

    private void onConnected(String host) {
        parts.groups.leaders().recordStores(peers);
        parts.hibernation.onReachable(host);
        parts.referrals.onConnected();
        parts.bootstrapChecks.onConnected(host);
        parts.groupLists.onConnectionChanged(host);
        parts.outbound.probe(host);
        Long pin = peers.durablePin(host);
        if (pin != null && parts.number == 0) {
            parts.outbound.send(host, new HostMessage.Pinned(pin));
            requestGroupList(host);
            peers.reports().all().stream()
                    .filter(report -> !report.hostId().equals(host))
                    .forEach(report -> parts.outbound.send(host, report));
        }
    }

    private void requestGroupList(String host) {
        if (peers.awaitsGroupList(host)) {
            parts.outbound.send(host, new HostMessage.GroupListQuery(peers.ownStore()));
        }
    }
}

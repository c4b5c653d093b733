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
        if (event instanceof WorkerEvent.Pulsed pulsed) {
            parts.hibernation.onPulse(pulsed.pulse(), pulsed.fromHost());
        } else if (event instanceof WorkerEvent.Supported supported) {
            parts.hibernation.onSupport(supported.support(), supported.fromHost());
        } else if (event instanceof WorkerEvent.Destroyed destroyed) {
            onDestroyed(destroyed.group());
        } else if (event instanceof WorkerEvent.Unreachable lost) {
            onUnreachable(lost.hostId());
        } else if (event instanceof WorkerEvent.ResponsesLost lost) {
            parts.router.onResponsesLost(lost.hostId());
            parts.server.onDisconnected(lost.hostId());
            parts.bootstrapChecks.onConnected(lost.hostId());
            parts.groupLists.onConnectionChanged(lost.hostId());
        } else if (event instanceof WorkerEvent.Connected connected) {
            onConnected(connected.hostId());
        } else if (event instanceof WorkerEvent.ConflictReported other) {
            parts.conflicts.onConflict(other.group(), other.fromHost());
        } else if (event instanceof WorkerEvent.RemovalQueried orphaned) {
            parts.deletion.answerIfDestroyed(orphaned.query().groupId(), orphaned.fromHost());
            parts.removalProbe.onQuery(orphaned.query(), orphaned.fromHost());
        } else if (event instanceof WorkerEvent.LeaderRequested wanted) {
            parts.deletion.answerIfDestroyed(wanted.groupId(), wanted.fromHost());
            parts.referrals.beforeResponse(wanted.fromHost(), parts.timers.nowNs());
            parts.server.serveLookup(wanted.groupId(), wanted.fromHost());
            wakeIfQueued(wanted.groupId());
        } else if (event instanceof WorkerEvent.LeaderReported located) {
            parts.router.onLookupResponse(located.response(), located.fromHost());
        } else if (event instanceof WorkerEvent.MemberQueried queried) {
            if (!parts.deletion.answerIfDestroyed(queried.query().groupId(), queried.fromHost())) {
                parts.memberChecks.onQuery(queried.query(), queried.fromHost());
            }
        } else if (event instanceof WorkerEvent.MemberAnswered answered) {
            parts.memberStarts.onAnswer(answered.answer(), answered.fromHost());
        } else if (event instanceof WorkerEvent.PinsChanged) {
            parts.lifecycle.onPinsChanged();
        } else if (event instanceof WorkerEvent.GroupListQueried queried) {
            parts.groupLists.onQuery(queried.store(), queried.fromHost());
        } else if (event instanceof WorkerEvent.BootstrapQueried queried) {
            parts.memberChecks.onBootstrapQuery(queried.query(), queried.fromHost());
        } else if (event instanceof WorkerEvent.BootstrapAnswered answered) {
            parts.bootstrapQueries.onAnswer(answered.answer(), answered.fromHost());
        }
    }

    /**
     * Resends two announcements, in case a frame was lost: the store incarnation that this host has persisted for each
     * peer, and the features of hosts that are down and cannot announce their own. Also measures the round trips,
     * and refreshes the group lists. Called about once a second.
     */
    void repeatAnnouncements() {
        Map<String, Transport.ConnectionInfo> connections =
                new TreeMap<>(parts.context.transport().connections());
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

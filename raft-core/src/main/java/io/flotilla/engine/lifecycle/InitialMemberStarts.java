package io.flotilla.engine.lifecycle;

import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostMessage.InitialMemberAnswer;
import io.flotilla.codec.HostMessage.InitialMemberAnswer.Verdict;
import io.flotilla.codec.HostMessage.InitialMemberQuery;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.ReplicaHandle;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks peers about the initial members on this host that are not active, and acts on the answers. A waiting replica
 * becomes active, or is deleted if it can never become active. Deleting it is safe, because it has neither voted nor
 * acknowledged anything. A replica that the group's creator never started is started like any initial member.
 * {@link InitialMemberChecks} has the safety argument. Owned by the step worker.
 */
public final class InitialMemberStarts {
    private static final Logger LOG = LoggerFactory.getLogger(InitialMemberStarts.class);
    /**
     * How long to wait for the group's creator to start a replica. Also the interval between queries about that
     * replica.
     */
    private static final long CREATOR_TIMEOUT_NS = 5_000_000_000L;

    private static final int MAX_UNANSWERED = 12;
    /** How many waiting replicas ask all connected hosts in one round. */
    private static final int BROADCASTS_PER_ROUND = 64;

    /** A replica that gets messages, but has never existed here. */
    private static final class Absent {
        final long groupUid;
        final long replicaId;
        final long senderId;
        final String fromHost;
        long askAtNs;
        int unanswered;

        Absent(Message message, String fromHost, long askAtNs) {
            this.groupUid = message.groupUid();
            this.replicaId = message.to();
            this.senderId = message.from();
            this.fromHost = fromHost;
            this.askAtNs = askAtNs;
        }
    }

    private final Lifecycle lifecycle;
    private final ReplicaDeletion deletion;
    private final Peers peers;
    private final PeerIncarnations pins;
    private final GroupEvents events;
    private final Timers timers;
    private final Outbound outbound;
    private final TreeMap<Long, Absent> absent = new TreeMap<>();
    private long lastBroadcastGroup;

    public InitialMemberStarts(
            Lifecycle lifecycle,
            ReplicaDeletion deletion,
            Peers peers,
            GroupEvents events,
            Timers timers,
            Outbound outbound) {
        this.lifecycle = lifecycle;
        this.deletion = deletion;
        this.peers = peers;
        this.pins = peers.incarnations();
        this.events = events;
        this.timers = timers;
        this.outbound = outbound;
    }

    /** Whether {@link #runHousekeeping} has work. */
    public boolean hasWork() {
        return !absent.isEmpty() || !lifecycle.waitingGroups().isEmpty();
    }

    /** Called when a message other than an invitation has arrived for a group without an active replica here. */
    public void onMessage(Message message, String fromHost) {
        Absent known = absent.get(message.groupId());
        if (known != null || isWanted(message.groupId())) {
            long askAtNs = known != null ? known.askAtNs : timers.nowNs() + CREATOR_TIMEOUT_NS;
            absent.put(message.groupId(), new Absent(message, fromHost, askAtNs));
        }
    }

    private boolean isWanted(long groupId) {
        return (events.hasResolver() || lifecycle.isExpected(groupId)) && !events.isRecorded(groupId);
    }

    /** Sends the queries that are due. Called about once a second. */
    public void runHousekeeping() {
        Set<String> knowFormerStore = pins.hostsPinningFormerStore();
        if (!knowFormerStore.isEmpty()) {
            for (long groupId : lifecycle.waitingGroups()) {
                queryHosts(
                        groupId,
                        lifecycle.awaitedHosts(groupId).stream()
                                .filter(knowFormerStore::contains)
                                .toList());
            }
        }
        queryAllHosts();
        absent.entrySet().removeIf(entry -> !isWanted(entry.getKey()) || entry.getValue().unanswered >= MAX_UNANSWERED);
        absent.forEach((groupId, replica) -> {
            if (timers.nowNs() - replica.askAtNs >= 0) {
                replica.askAtNs = timers.nowNs() + CREATOR_TIMEOUT_NS;
                replica.unanswered++;
                outbound.send(
                        replica.fromHost,
                        new InitialMemberQuery(groupId, replica.groupUid, replica.replicaId, pins.ownStore(), false));
            }
        });
    }

    /**
     * Queries all connected hosts for some of the waiting replicas. The other initial members may be gone, and then
     * only the current members can tell a replica that it will never be accepted.
     */
    private void queryAllHosts() {
        int count = Math.min(BROADCASTS_PER_ROUND, lifecycle.waitingGroups().size());
        if (count == 0) {
            return;
        }
        List<String> connected = new TreeMap<>(peers.transport().connections())
                .entrySet().stream()
                        .filter(entry -> entry.getValue().connected())
                        .map(Map.Entry::getKey)
                        .toList();
        for (int i = 0; i < count; i++) {
            Long next = lifecycle.waitingGroups().higher(lastBroadcastGroup);
            lastBroadcastGroup = next != null ? next : lifecycle.waitingGroups().first();
            queryHosts(lastBroadcastGroup, connected);
        }
    }

    private void queryHosts(long groupId, List<String> hosts) {
        ReplicaHandle handle = lifecycle.waitingReplica(groupId);
        if (handle != null) {
            InitialMemberQuery query = new InitialMemberQuery(
                    groupId, handle.groupUid(), handle.config().replicaId(), pins.ownStore(), true);
            hosts.forEach(host -> outbound.send(host, query));
        }
    }

    public void onAnswer(InitialMemberAnswer answer, String host) {
        if (!pins.isOwn(answer.store())) {
            return;
        }
        ReplicaHandle handle = waiting(answer.groupId(), answer.groupUid());
        if (handle == null) {
            startIfAbsent(answer, host);
            return;
        }
        boolean awaited = lifecycle.awaitedHosts(answer.groupId()).contains(host);
        if (handle.config().replicaId() != answer.replicaId() || (!awaited && answer.verdict() != Verdict.REJECTED)) {
            return;
        }
        if (answer.verdict() != Verdict.ACCEPTED) {
            reject(handle, host);
            return;
        }
        if (pins.hostsPinningFormerStore().contains(host)) {
            events.onStoreAccepted();
        }
        lifecycle.onAccepted(answer.groupId(), host);
    }

    private void startIfAbsent(InitialMemberAnswer answer, String host) {
        Absent replica = absent.get(answer.groupId());
        if (replica == null || replica.groupUid != answer.groupUid() || replica.replicaId != answer.replicaId()) {
            return;
        }
        Membership initial = answer.initialMembers();
        if (answer.verdict() != Verdict.ACCEPTED) {
            absent.remove(answer.groupId());
        } else if (initial != null) {
            replica.unanswered = 0; // the resolver may decline now and accept later
            lifecycle.onInvitation(
                    new Invitation(
                            answer.groupId(),
                            answer.groupUid(),
                            answer.replicaId(),
                            replica.senderId,
                            host,
                            pins.latestStoreOf(host),
                            false,
                            initial),
                    answer.store());
        }
    }

    /**
     * Handles an invitation. A waiting replica is deleted if its group has added this store under a higher replica id.
     */
    public void onInvitation(Invitation invitation, long store) {
        ReplicaHandle handle = waiting(invitation.groupId(), invitation.groupUid());
        if (handle != null
                && pins.isOwn(store)
                && invitation.replicaId() > handle.config().replicaId()) {
            reject(handle, invitation.leaderHost());
        }
        lifecycle.onInvitation(invitation, store);
    }

    /** Deletes the local replica of a destroyed group, if that replica is waiting for other initial members. */
    public void onDestroyed(long groupId, long groupUid) {
        absent.remove(groupId);
        ReplicaHandle handle = groupUid == HostMessage.Destroyed.ANY_UID
                ? lifecycle.waitingReplica(groupId)
                : waiting(groupId, groupUid);
        if (handle != null) {
            handle.publishDestruction();
            delete(handle);
        }
    }

    private void reject(ReplicaHandle handle, String host) {
        String line = handle.key() + " cannot be an initial member: host " + host + " knows the group with an earlier"
                + " store of this host, or without this replica. It is deleted; add this host to the group again";
        lifecycle.groupLog().warn(LOG, handle.key().groupId(), line);
        handle.publishRemoval();
        delete(handle);
    }

    /** Deletes a waiting replica whose removal is published. */
    void delete(ReplicaHandle handle) {
        lifecycle.discardWaiting(handle.config().groupId());
        events.onBootstrapAbandoned(handle.config().groupId());
        deletion.onRemoved(handle, handle.membership());
    }

    private @Nullable ReplicaHandle waiting(long groupId, long groupUid) {
        ReplicaHandle handle = lifecycle.waitingReplica(groupId);
        return handle != null && handle.groupUid() == groupUid ? handle : null;
    }
}

package io.flotilla.engine.lifecycle;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostMessage;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.routing.PeerRequestServer;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.LeaderCounts;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Membership;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.spi.Transport.ConnectionInfo;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Moves the leaderships of one step worker to other hosts, and keeps them away until the drain ends. */
public final class Drainer {
    /** Peers are assumed to know the new leaders once no forwarded request has arrived for this long. */
    private static final long QUIET_NS = 60_000_000L;

    private static final int MAX_TRANSFERS = 512;

    private record Waiter(long deadlineNs, CompletableFuture<List<Long>> done) {}

    private final ActiveReplicas groups;
    private final Timers timers;
    private final Outbound outbound;
    private final Peers peers;
    private final PeerRequestServer server;
    private final List<Waiter> waiters = new ArrayList<>(0);

    private LeaderCounts counts = new LeaderCounts(Map.of());

    /** Leaders whose transfer has not started yet. They may be asleep, or fall asleep meanwhile. */
    private final ArrayDeque<Replica> queued = new ArrayDeque<>();

    private boolean draining;
    private @Nullable FlotillaException failure;
    private long busyAtNs;
    private long received;
    /** The end of the wait for the leaders' calls: half of the timeout of the caller that began it. */
    private long awaitCallsUntilNs;

    public Drainer(ActiveReplicas groups, Timers timers, Outbound outbound, Peers peers, PeerRequestServer server) {
        this.groups = groups;
        this.timers = timers;
        this.outbound = outbound;
        this.peers = peers;
        this.server = server;
    }

    public void begin(Control.Drain drain) {
        if (waiters.isEmpty()) {
            busyAtNs = timers.nowNs() - QUIET_NS;
            awaitCallsUntilNs = timers.nowNs() + drain.timeoutNs() / 2;
        }
        draining = true;
        counts = drain.counts();
        queued.clear();
        for (Replica replica : groups.all()) {

            if (leads(replica)) {
                replica.handOver().endPause(); // a pause could outlast the caller's timeout
                queued.add(replica);
            }
        }
        waiters.add(new Waiter(timers.nowNs() + drain.timeoutNs(), drain.done()));
        announceDraining();
        if (failure != null) {
            fail(failure);
        }
        poll();
    }

    /** Ends the drain. Callers that still wait get the groups that are not handed over. */
    public void cancel() {
        draining = false;
        groups.all().forEach(Replica::resetHandOver);
        queued.clear();
        announceDraining();
        answerWaiters(true);
    }

    public boolean hasWaiters() {
        return !waiters.isEmpty();
    }

    /**
     * Repeats the drain announcement and the transfers about once a second, because a draining host can still win an
     * election.
     */
    public void repeatDrain() {
        if (draining) {
            announceDraining();
            queueSleepingLeaders();
            startTransfers();
        }
    }

    /**
     * Continues the transfers, and answers the callers once the drain is complete or has timed out. Called at every
     * deadline check.
     */
    public void poll() {
        if (waiters.isEmpty()) {
            return;
        }
        if (startTransfers()
                || queueSleepingLeaders()
                || server.isServing()
                || server.receivedCount() != received
                || awaitsElection()) {
            busyAtNs = timers.nowNs();
            received = server.receivedCount();
        }
        answerWaiters(timers.nowNs() - busyAtNs >= QUIET_NS);
    }

    /** Whether a needed replica follows no leader yet, and some host could provide one. */
    private boolean awaitsElection() {
        Map<String, ConnectionInfo> connections = peers.transport().connections();
        return groups.all().stream()
                .anyMatch(replica ->
                        isNotHandedOver(replica, connections) && !leads(replica) && hasCandidate(replica, connections));
    }

    /**
     * Stepping down is not enough: until another voter has won, the group may need this replica's log. With a witness,
     * any voter may hold the only copy of an entry, so each counts until it follows a leader.
     */
    private static boolean isNotHandedOver(Replica replica, Map<String, ConnectionInfo> connections) {
        Membership members = replica.raft().membership();
        if (replica.failure() != null
                || replica.raft().isDestroyed()
                || !members.voters().containsKey(replica.key().replicaId())) {
            return leads(replica);
        }
        ConnectionInfo toLeader = connections.get(replica.leaderHost());
        return replica.raft().serving().isLastLeader()
                || (!members.witnesses().isEmpty() && (toLeader == null || !toLeader.connected()));
    }

    private void answerWaiters(boolean all) {
        for (Waiter waiter : List.copyOf(waiters)) {
            if (all || waiter.deadlineNs - timers.nowNs() <= 0) {
                waiters.remove(waiter);
                Map<String, ConnectionInfo> connections = peers.transport().connections();
                waiter.done.complete(groups.all().stream()
                        .filter(replica -> isNotHandedOver(replica, connections))
                        .map(leader -> leader.key().groupId())
                        .toList());
            }
        }
    }

    private void announceDraining() {
        new TreeMap<>(peers.transport().connections()).forEach((host, connection) -> {
            if (connection.connected()) {
                outbound.send(host, new HostMessage.Draining(draining));
            }
        });
    }

    /**
     * Gives each leadership to the eligible host with the fewest leaderships. Returns whether any transfer is in
     * flight.
     */
    private boolean startTransfers() {
        int inFlight = 0;
        for (int i = 0; i < groups.awakeCount(); i++) {
            inFlight += groups.get(i).failure() == null && groups.get(i).raft().isTransferring() ? 1 : 0;
        }
        int limit = outbound.links().callsAtOnce(MAX_TRANSFERS);
        for (int i = inFlight; i < limit && !queued.isEmpty(); i++) {
            Replica leader = queued.remove();
            groups.touchIfPresent(leader);
            if (leader.isActive() && leads(leader) && !leader.raft().isTransferring() && transfer(leader)) {
                inFlight++;
            }
        }
        // Once the queue is empty, handle the leaders whose transfer has failed and any newly elected leaders.
        for (Replica leader : queued.isEmpty() ? groups.leaders().all() : List.<Replica>of()) {
            if (leader.raft().isTransferring()) {
                continue;
            }
            if (inFlight >= limit) {
                queued.add(leader);
            } else if (transfer(leader)) {
                inFlight++;
            }
        }
        return inFlight > 0 || !queued.isEmpty();
    }

    /**
     * Queues the leaders that fell asleep after a failed transfer, or while no host could take them. Returns whether
     * any leader is queued.
     */
    private boolean queueSleepingLeaders() {
        if (queued.isEmpty() && groups.suspendedCount() > 0) {
            Map<String, ConnectionInfo> connections = peers.transport().connections();
            for (Replica replica : groups.all()) {
                if (!replica.sleep().isAwake() && leads(replica) && hasCandidate(replica, connections)) {
                    queued.add(replica);
                }
            }
        }
        return !queued.isEmpty();
    }

    private boolean hasCandidate(Replica leader, Map<String, ConnectionInfo> connections) {
        for (String host : leader.raft().membership().voters().values()) {
            ConnectionInfo connection = connections.get(host);
            if (connection != null && connection.connected() && peers.acceptsLeaders(host, timers.nowNs())) {
                return true;
            }
        }
        return false;
    }

    private static boolean leads(Replica replica) {
        return replica.failure() == null && replica.raft().role() == RoleKind.LEADER;
    }

    /** Returns whether the drain has to wait for this leader. */
    private boolean transfer(Replica leader) {
        long waitNs = waiters.isEmpty() ? Long.MAX_VALUE : awaitCallsUntilNs - timers.nowNs();
        groups.runGuarded(leader, (replica, nowNs) -> replica.handOver().drain(counts::assign, waitNs, nowNs));
        if (leader.raft().isTransferring()) {
            groups.touch(leader);
            return true;
        }
        // A pause or a call ends, a new leader has yet to hear from its voters, and a voter that is behind or blocked
        // may recover.
        LongPredicate notDraining = voter -> !peers.isDraining(leader.hostOf(voter), timers.nowNs());
        // The link that makes the drain necessary may also delay the voters' responses.
        LongPredicate connected = voter -> {
            ConnectionInfo connection = peers.transport().connections().get(leader.hostOf(voter));
            return connection != null && connection.connected();
        };
        return !leader.raft().hasCommittedInTerm()
                || leader.raft().serving().hasResponsiveVoter(notDraining, timers.protocolNowNs())
                || leader.raft().serving().hasLateVoter(notDraining.and(connected), timers.protocolNowNs());
    }

    /**
     * Fails the waiting drains and all later ones, because a host that has stopped or failed learns of no successors.
     */
    public void fail(FlotillaException cause) {
        failure = cause;
        List<Waiter> failed = List.copyOf(waiters);
        waiters.clear();
        failed.forEach(waiter -> waiter.done.completeExceptionally(cause));
    }
}

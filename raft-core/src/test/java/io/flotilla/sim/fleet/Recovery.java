package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.GroupState;
import io.flotilla.ProblemKind;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The recovery phase: all faults end, and the fleet must converge, release its memory and serve through every host. */
final class Recovery {
    /** Covers the longest backoff after failed restores and moves. */
    private static final long CONVERGE_MS = 240_000;

    /** A move takes the planner's rounds, an invitation, the catch-up and three membership entries. */
    private static final long ROUND_TRIPS_PER_MOVE = 25;

    /** The longest pause after a failed snapshot. */
    private static final long SNAPSHOT_BACKOFF_MS = 320_000;

    private static final long POLL_MS = 1000;
    private static final long IDLE_MS = 20_000;
    private static final long SERVE_MS = 30_000;
    /** A server closes a silent connection after 30 s. */
    private static final long FORGET_CLIENTS_MS = 35_000;

    private final Cluster cluster;
    private final Calls calls;
    private final Clients clients;
    private final Convergence convergence;

    Recovery(Cluster cluster, Calls calls, Clients clients) {
        this.cluster = cluster;
        this.calls = calls;
        this.clients = clients;
        this.convergence = new Convergence(cluster);
    }

    /** Blocks. Returns false if operators have made some group unrecoverable, so that the fleet cannot be healthy. */
    boolean run() {
        cluster.log("all faults end");
        cluster.stage.heal();
        for (FleetHost host : cluster.hosts) {
            host.heal();
            host.runningNode().undrain();
        }
        clients.remote.forEach(FleetClient::heal);
        awaitConvergence();
        clients.subscribers.awaitDeliveryAndCancel();
        requireServed(clients.remote.stream().filter(FleetClient::isUp).toList());
        endClients();
        awaitIdle();
        requireServed(cluster.hosts);
        if (cluster.hasRegistry && convergence.isRecoverable()) {
            requireRegistryListsLiveGroups();
        }
        if (convergence.isRecoverable()) {
            LogBound.await(cluster);
        }
        cluster.upgrades.awaitAllKnown();
        return convergence.isRecoverable();
    }

    private void requireServed(List<? extends Caller> callers) {
        for (GroupModel group : cluster.groups.values()) {
            if (!group.isMetadata() && !group.destroyed && group.copies.isRecoverable()) {
                callers.forEach(caller -> requireServed(group, caller));
            }
        }
    }

    private void endClients() {
        clients.remote.forEach(FleetClient::end);
        long deadlineMs = cluster.nowMs() + FORGET_CLIENTS_MS;
        for (FleetHost host : cluster.hosts) {
            while (host.runningNode().info().underWay().keySet().stream().anyMatch(name -> name.startsWith("client"))) {
                cluster.require(
                        cluster.nowMs() < deadlineMs,
                        Invariant.CLIENTS_LEAVE_NOTHING,
                        () -> host + " holds " + host.runningNode().info().underWay());
                cluster.stage.runFor(POLL_MS);
            }
            Set<String> peers = new TreeSet<>(host.runningNode().addresses().keySet());
            peers.addAll(host.runningNode().info().connections().keySet());
            cluster.require(
                    peers.stream().noneMatch(peer -> peer.startsWith("client")),
                    Invariant.CLIENTS_LEAVE_NOTHING,
                    () -> host + " knows " + peers);
        }
    }

    private void requireRegistryListsLiveGroups() {
        Map<Long, GroupState> expected = new TreeMap<>();
        cluster.groups.values().stream()
                .filter(group -> !group.isMetadata() && !group.destroyed)
                .forEach(group -> expected.put(group.id, GroupState.ACTIVE));
        long deadlineMs = cluster.nowMs() + SERVE_MS;
        while (true) {
            var listed = cluster.pick(cluster.hosts).runningNode().groups().list(Duration.ofMillis(SERVE_MS));
            cluster.stage.runUntil(listed::isDone, 2 * SERVE_MS);
            Map<Long, GroupState> found = listed.getNow(new TreeMap<>());
            if (expected.equals(found)) {
                return;
            }
            cluster.require(
                    cluster.nowMs() < deadlineMs,
                    Invariant.CREATED_ONCE,
                    () -> "the registry lists " + found + ", not " + expected);
            cluster.stage.runFor(POLL_MS);
        }
    }

    private void awaitConvergence() {
        long beganMs = cluster.nowMs();
        long backlogMs = 0;
        long backoffMs = 0;
        long movesMs = movesMs();
        while (true) {
            // Placement may add a replica at any time.
            backlogMs = Math.max(backlogMs, backlogMs());

            cluster.stage.runFor(POLL_MS);
            cluster.hosts.forEach(FleetHost::requireNoFailure);
            cluster.groups.values().forEach(this::repair);
            Convergence.Problem problem = convergence.find();
            if (problem == null) {
                return;
            }
            if (reportsFailedSnapshot()) {
                backoffMs = Math.min(cluster.nowMs() - beganMs, SNAPSHOT_BACKOFF_MS);
            }
            cluster.require(
                    cluster.nowMs() < beganMs + backoffMs + CONVERGE_MS + backlogMs + movesMs,
                    problem.invariant(),
                    problem::message);
        }
    }

    private boolean reportsFailedSnapshot() {
        return cluster.hosts.stream()
                .anyMatch(host -> host.runningNode().health().has(ProblemKind.SNAPSHOT_FAILED));
    }

    /** The time that placement needs to move each of its groups once, if it runs one move at a time. */
    private long movesMs() {
        long groups = cluster.liveGroups().stream().filter(cluster::isManaged).count();
        return groups * ROUND_TRIPS_PER_MOVE * cluster.settings.roundTripMs();
    }

    /** The time that the replication window needs for the most entries that a replica lacks. */
    private long backlogMs() {
        long entries = 0;
        for (GroupModel group : cluster.liveGroups()) {
            for (FleetHost host : cluster.hosts) {
                Copies.Copy copy = group.copies.on(host.id);
                if (copy != null) {
                    entries = Math.max(entries, group.history.latest().index() - copy.lastIndex);
                }
            }
        }
        return cluster.settings.replicationMs(entries);
    }

    /**
     * Does what the manual asks of an operator for groups outside placement: replaces wiped members and removes deleted
     * ones.
     */
    private void repair(GroupModel group) {
        GroupInfo leader = cluster.leaderInfo(group);
        if (leader == null || !cluster.host(leader.leader().hostId()).pending.isEmpty()) {

            return;
        }
        Map<String, MemberSpec> target = new TreeMap<>();
        boolean needed = false;
        for (Map.Entry<Long, Member> entry : leader.membership().members().entrySet()) {
            Member member = entry.getValue();
            FleetHost host = cluster.host(member.hostId());
            boolean wiped = member.storeIncarnation() == 0
                    ? group.copies.wasWiped(entry.getKey())
                            || (!group.copies.wasEverOn(host.id) && group.creation.mayReject(host, entry.getKey()))
                    : member.storeIncarnation() != host.runningNode().info().storeIncarnation();
            boolean deleted = group.copies.wasDeleted(entry.getKey());
            needed |= (deleted || wiped) && !cluster.isManaged(group);
            if (!deleted && member.target() != MemberRole.LEAVING && !member.witness()) {
                target.put(host.id, new MemberSpec(member.target(), ""));
            }
        }
        if (needed) {
            target.put(leader.leader().hostId(), MemberSpec.voter(""));
            calls.operate(
                    cluster.host(leader.leader().hostId()),
                    "repair " + group + " with " + target.keySet(),
                    5000,
                    (node, timeout) -> node.reconfigure(group.id, target, leader.membershipIndex(), timeout));
        }
    }

    /** Placement polls in the background, so each host only has to be idle at some moment. */
    private void awaitIdle() {
        for (FleetHost host : cluster.hosts) {
            long deadlineMs = cluster.nowMs() + IDLE_MS;
            while (!host.pending.isEmpty() || !memoryGauges(host).isEmpty()) {
                cluster.require(
                        cluster.nowMs() < deadlineMs,
                        Invariant.BOUNDED,
                        () -> host + " is idle, but holds " + memoryGauges(host) + " and has not answered "
                                + new TreeSet<>(host.pending.values()));
                cluster.stage.runFor(70);
            }
        }
    }

    private SortedMap<String, Long> memoryGauges(FleetHost host) {
        SortedMap<String, Long> gauges = new TreeMap<>(host.runningNode().info().underWay());
        if (!convergence.isRecoverable()) {
            // A group without a quorum keeps its uncommitted entries.
            gauges.keySet()
                    .retainAll(Set.of("proposal_bytes", "memory_lent_bytes", "forwarded_requests", "early_requests"));
        }
        return gauges;
    }

    /** A leader may still be transferred meanwhile, so a write is repeated if it fails. */
    private void requireServed(GroupModel group, Caller host) {
        long deadlineMs = cluster.nowMs() + SERVE_MS;
        while (true) {
            CompletableFuture<@Nullable FlotillaException> done = new CompletableFuture<>();
            clients.write(group, host, 5000, done::complete);
            cluster.stage.runUntil(done::isDone, SERVE_MS);
            FlotillaException failure = done.join();
            if (failure == null) {
                return;
            }
            cluster.require(
                    cluster.nowMs() < deadlineMs,
                    Invariant.LIVENESS,
                    () -> group + " takes no write through " + host + ": " + failure);
            cluster.stage.runFor(100);
        }
    }
}

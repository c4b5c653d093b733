package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * A series of partitions around a group's leader, each long enough for a lease to expire and for an election. The
 * quorum moves from one step to the next, so replicas keep uncommitted entries across several leaders.
 */
final class QuorumShifts {
    private static final long BARRIER_MS = 50;

    private final Cluster cluster;
    private final GroupOperations operations;
    private final Faults faults;
    private final GroupModel group;
    private final long leaseMs;

    QuorumShifts(Cluster cluster, GroupOperations operations, Faults faults, GroupModel group) {
        this.cluster = cluster;
        this.operations = operations;
        this.faults = faults;
        this.group = group;
        this.leaseMs = cluster.settings.electionMs() * cluster.numbers.pick(1, 4, 8, 8);
    }

    void start(long untilMs) {
        cluster.after(0, () -> step(false, untilMs));
    }

    /** Steps mostly alternate between deposing the leader and leaving it a bare quorum. */
    private void step(boolean deposedLast, long untilMs) {
        if (cluster.nowMs() >= untilMs) {
            return;
        }
        cluster.log("heal all links");
        cluster.stage.heal();
        GroupInfo info = cluster.leaderInfo(group);
        if (info == null || info.membership().features().leaseMs() != leaseMs) {
            operations.setLease(group, leaseMs);
            cluster.after(cluster.settings.electionMs(), () -> step(false, untilMs));
            return;
        }
        long ms = leaseMs + 2L * cluster.settings.longestElectionMs();
        boolean depose = cluster.numbers.chance(deposedLast ? 20 : 80);
        if (depose) {
            isolate(cluster.leaderOrAny(group), ms);
        } else {
            keepOneFollower(cluster.leaderOrAny(group), ms);
        }
        cluster.after(ms - 1, () -> step(depose, untilMs));
    }

    /** The leader either appends a change of the lease that reaches no follower, or pauses while it is deposed. */
    private void isolate(FleetHost leader, long ms) {
        if (cluster.numbers.chance(50)) {
            // The change needs a ReadIndex barrier, so control frames pass for a moment longer.
            cluster.hosts.forEach(other -> cluster.link(leader, other).holdData(cluster.deadlineNs(ms)));
            cluster.after(BARRIER_MS, () -> faults.isolate(leader, ms));
            operations.setLease(group, cluster.numbers.pick(0, 0, 1, 2 * leaseMs));
        } else {
            faults.isolate(leader, ms);
            leader.pause(leaseMs / 4 + cluster.numbers.below(leaseMs / 2));
        }
    }

    /** The leader reaches only the follower that is furthest behind, and often with control frames alone. */
    private void keepOneFollower(FleetHost leader, long ms) {
        List<FleetHost> followers = new ArrayList<>(cluster.sample(cluster.hosts, cluster.hosts.size()));
        followers.removeIf(host -> host == leader || group.copies.on(host.id) == null);
        followers.sort(Comparator.comparingLong(host -> Objects.requireNonNull(group.copies.on(host.id)).lastTerm));
        followers.stream().skip(1).forEach(other -> faults.cut(leader, other, ms));
        if (!followers.isEmpty() && cluster.numbers.chance(70)) {
            cluster.log("hold data from " + leader + " to " + followers.get(0));
            cluster.link(leader, followers.get(0)).holdData(cluster.deadlineNs(ms));
        }
    }
}

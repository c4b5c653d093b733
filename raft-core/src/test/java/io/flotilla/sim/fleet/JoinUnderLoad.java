package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.ProblemKind;
import io.flotilla.sim.Setting;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;

/**
 * A host joins a group whose snapshots are slow, while writes continue. It must become a voter, unless
 * the run has a lowered log budget and health says that it is too small.
 */
final class JoinUnderLoad {
    private static final long SAVE_MS = 12_000;
    private static final long JOIN_MS = 120_000;
    private static final long WRITE_MS = 100;

    private final Cluster cluster;
    private final Clients clients;
    private boolean ended;

    JoinUnderLoad(Cluster cluster, Clients clients) {
        this.cluster = cluster;
        this.clients = clients;
    }

    /** Blocks. Returns false, and does nothing, if no group is suitable. */
    boolean run() {
        for (GroupModel group : cluster.liveGroups()) {
            GroupInfo leader = cluster.leaderInfo(group);
            if (leader == null || cluster.isManaged(group)) {
                continue;
            }
            List<FleetHost> spare = cluster.hosts.stream()
                    .filter(host -> !leader.membership().hasHost(host.id))
                    .toList();
            if (!spare.isEmpty()) {
                run(group, cluster.pick(spare));
                return true;
            }
        }
        return false;
    }

    private void run(GroupModel group, FleetHost added) {
        cluster.log(added + " joins " + group + " under load");
        long limitMs = JOIN_MS + catchUpMs(group);
        long deadlineMs = cluster.nowMs() + limitMs;

        keepWriting(group);
        cluster.stage.runFor(SAVE_MS);
        cluster.saveMs = group.kind == StateMachineKind.ON_DISK ? SAVE_MS : 0;
        var joined =
                cluster.leaderOrAny(group).runningNode().addMember(group.id, added.id, "", Duration.ofMillis(limitMs));
        while (!isVoter(group, added) && !reportsSmallBudget()) {
            cluster.require(
                    cluster.nowMs() < deadlineMs,
                    Invariant.LIVENESS,
                    () -> added + " does not join " + group + " under load: " + joined);
            cluster.stage.runFor(500);
        }
        cluster.reach(isVoter(group, added) ? "joined under load" : "log budget too small for a join");
        cluster.saveMs = 0;
        ended = true;
    }

    /** The time that the replication window needs for the log. The writes that continue take up to half of it. */
    private long catchUpMs(GroupModel group) {
        GroupInfo leader = cluster.leaderInfo(group);
        return leader == null ? 0 : 2 * cluster.settings.replicationMs(leader.lastIndex() - leader.firstIndex() + 1);
    }

    /** Keeps at most one write in flight, so that every member can be faster than the writes. */
    private void keepWriting(GroupModel group) {
        if (!ended) {
            clients.write(
                    group,
                    cluster.leaderOrAny(group),
                    5000,
                    failure -> cluster.after(pauseMs(group), () -> keepWriting(group)));
        }
    }

    /**
     * A sole voter commits without a round trip, and could outpace a window of one message. Parts take further trips.
     */
    private long pauseMs(GroupModel group) {
        GroupInfo leader = cluster.leaderInfo(group);
        boolean soleVoter = leader != null && leader.membership().voters().size() == 1;
        return WRITE_MS
                + cluster.settings.partsMs()
                + (soleVoter ? cluster.settings.shape().get(Setting.ROUND_TRIP_US) / 1000 : 0);
    }

    private boolean isVoter(GroupModel group, FleetHost host) {
        GroupInfo leader = cluster.leaderInfo(group);
        return leader != null && leader.membership().voters().containsValue(host.id);
    }

    private boolean reportsSmallBudget() {
        return cluster.settings.engine().logBudgetBytes() > 0
                && cluster.hosts.stream()
                        .anyMatch(host -> host.runningNode()
                                .health()
                                .problemsOf(ProblemKind.TRANSFER_OVER_BUDGET)
                                .toString()
                                .contains("logBudgetBytes"));
    }
}

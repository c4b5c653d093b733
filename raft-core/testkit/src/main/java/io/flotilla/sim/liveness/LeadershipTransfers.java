package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** A leadership transfer succeeds (thesis §3.10), and an impossible one fails long before its deadline. */
final class LeadershipTransfers implements LivenessScenario {
    /** The target's election takes at most this many response times, which must fit in an election timeout. */
    private static final long ANSWERS = 4;

    private static final long TIMEOUTS = 3;
    /** A connection to a dead process may break late, and lose a TimeoutNow or a vote. */
    private static final int TRIES = 4;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        List<SimHost> members = new ArrayList<>(phase.core());
        members.removeIf(host -> host.replicaOf(group) == 0 || host.isWitness(group));
        boolean isQuick = phase.isSteady() && ANSWERS * phase.responseTimeNs() <= phase.electionNs();
        if (!isQuick || members.size() < 2 || phase.leaderOf(group) == null) {
            return;
        }
        SimHost leader = handOver(world, phase, group, members);

        CompletableFuture<?> toItself = ask(phase, phase.any(members), group, leader);
        world.runFor(phase.electionNs() / 2);
        world.expect(
                toItself.isDone(),
                Invariant.LIVENESS,
                leader + " does not say that it leads group " + group + " already");

        members.remove(leader);
        SimHost gone = phase.any(members);
        List<SimHost> others = new ArrayList<>(phase.core());
        others.remove(gone);
        if (phase.hasQuorums(others)) {
            gone.kill();
            CompletableFuture<?> toNobody = ask(phase, leader, group, gone);
            world.runFor(TIMEOUTS * phase.electionNs());
            world.expect(
                    toNobody.isDone(),
                    Invariant.LIVENESS,
                    leader + " does not say that " + gone + " takes over no group");
            gone.start();
        }
        phase.converge();
    }

    /** Retries a transfer until it succeeds, and returns the new leader. */
    private static SimHost handOver(World world, Liveness phase, long group, List<SimHost> members) {
        for (int i = 1; ; i++) {
            List<SimHost> targets = new ArrayList<>(members);
            targets.remove(phase.leaderOf(group));
            SimHost target = phase.any(targets);
            CompletableFuture<?> answer = ask(phase, phase.any(members), group, target);
            world.runFor(TIMEOUTS * phase.electionNs());
            if (answer.isDone() && !answer.isCompletedExceptionally() && phase.leaderOf(group) == target) {
                return target;
            }
            world.expect(
                    answer.isDone() && i < TRIES,
                    Invariant.LIVENESS,
                    "group " + group + " is not handed to " + target + ": " + answer);
        }
    }

    private static CompletableFuture<?> ask(Liveness phase, SimHost asked, long group, SimHost target) {
        return Objects.requireNonNull(asked.handOver(group, target.replicaOf(group), 2 * phase.soonNs()));
    }
}

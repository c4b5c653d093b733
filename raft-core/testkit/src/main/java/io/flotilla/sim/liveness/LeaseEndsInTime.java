package io.flotilla.sim.liveness;

import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.GroupFacts;
import io.flotilla.sim.check.ReplicaFacts;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * The worst case for a lease: its holder has the slowest clock, receives no messages, and is paused until another
 * replica leads. It is then asked for reads, which the checkers verify. The election follows a timeout, restarts or a
 * transfer.
 */
final class LeaseEndsInTime implements LivenessScenario {
    private static final long DRIFT_PPM = 50_000;

    private enum Cause {
        TIMEOUT,
        RESTARTS,
        TRANSFER
    }

    @Override
    public void run(World world, Liveness phase) {
        if (!world.shape().is(Setting.LEASE_MS)) {
            return;
        }
        for (Cause cause : Cause.values()) {
            long group = phase.anyGroup();
            SimHost leader = phase.leaderOf(group);
            List<SimHost> others = new ArrayList<>(phase.core());
            others.remove(leader);
            if (leader != null && phase.hasQuorums(others)) {
                replace(world, phase, group, leader, others, cause);
                phase.converge();
            }
        }
    }

    private static void replace(
            World world, Liveness phase, long group, SimHost leader, List<SimHost> others, Cause cause) {
        leader.setClockRate(-DRIFT_PPM);
        List<Operation> reads = new ArrayList<>();
        phase.readOnce(group, leader, reads); // renews the lease
        phase.await(reads);
        long untilNs = world.nowNs() + world.shape().get(Setting.LEASE_MS) * 1_000_000 + 5 * phase.electionNs();
        for (SimHost other : others) {
            world.network().link(other.number(), leader.number()).cut(untilNs);
            if (cause == Cause.RESTARTS) {
                other.kill();
                other.start();
            }
            other.setClockRate(DRIFT_PPM);
        }
        if (cause == Cause.TRANSFER) {
            leader.transfer(group, Liveness.nextMember(phase.nodeOf(leader).info(group)), phase.electionNs());
            world.runFor(phase.responseTimeNs());
        }
        GroupFacts facts = world.facts().group(group);
        long term = ledTerm(facts, leader);
        while (world.nowNs() < untilNs && others.stream().allMatch(other -> ledTerm(facts, other) <= term)) {
            long stepNs = phase.electionNs() / 50;
            leader.pause(2 * stepNs);
            world.after(stepNs, () -> {}); // keeps an idle world from skipping past the pause
            world.runFor(stepNs);
        }
        phase.readOnce(group, leader, reads);
        phase.readOnce(group, leader, reads);
        world.runFor(untilNs - world.nowNs());
    }

    private static long ledTerm(GroupFacts group, SimHost host) {
        ReplicaFacts replica = group.on(host.index());
        return replica == null ? 0 : replica.ledTerm();
    }
}

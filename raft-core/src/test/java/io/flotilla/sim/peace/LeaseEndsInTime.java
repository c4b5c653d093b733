package io.flotilla.sim.peace;

import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.GroupFacts;
import io.flotilla.sim.check.ReplicaFacts;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * The worst case for a lease: its holder has the slowest clock, receives no messages, and is paused until another replica leads.
 * It is then asked for reads, which the checkers verify. The election follows a timeout, restarts or a transfer.
 */
final class LeaseEndsInTime implements Trial {
    private static final long DRIFT_PPM = 50_000;

    private enum Cause {
        TIMEOUT,
        RESTARTS,
        TRANSFER
    }

    @Override
    public void run(World world, Liveness peace) {
        if (!world.shape().is(Setting.LEASE_MS)) {
            return;
        }
        for (Cause cause : Cause.values()) {
            long group = peace.anyGroup();
            SimHost leader = peace.leaderOf(group);
            List<SimHost> others = new ArrayList<>(peace.core());
            others.remove(leader);
            if (leader != null && peace.hasQuorums(others)) {
                replace(world, peace, group, leader, others, cause);
                peace.converge();
            }
        }
    }

    private static void replace(
            World world, Liveness peace, long group, SimHost leader, List<SimHost> others, Cause cause) {
        leader.setClockRate(-DRIFT_PPM);
        List<Operation> reads = new ArrayList<>();
        peace.look(group, leader, reads); // renews the lease
        peace.await(reads);
        long untilNs = world.nowNs() + world.shape().get(Setting.LEASE_MS) * 1_000_000 + 5 * peace.electionNs();
        for (SimHost other : others) {
            world.network().link(other.number(), leader.number()).cut(untilNs);
            if (cause == Cause.RESTARTS) {
                other.kill();
                other.start();
            }
            other.setClockRate(DRIFT_PPM);
        }
        if (cause == Cause.TRANSFER) {
            leader.transfer(group, Liveness.nextMember(peace.nodeOf(leader).info(group)), peace.electionNs());
            world.runFor(peace.answerNs());
        }
        GroupFacts facts = world.facts().group(group);
        long term = ledTerm(facts, leader);
        while (world.nowNs() < untilNs && others.stream().allMatch(other -> ledTerm(facts, other) <= term)) {
            long stepNs = peace.electionNs() / 50;
            leader.pause(2 * stepNs);
            world.after(stepNs, () -> {}); // keeps an idle world from skipping past the pause
            world.runFor(stepNs);
        }
        peace.look(group, leader, reads);
        peace.look(group, leader, reads);
        world.runFor(untilNs - world.nowNs());
    }

    private static long ledTerm(GroupFacts group, SimHost host) {
        ReplicaFacts replica = group.on(host.index());
        return replica == null ? 0 : replica.ledTerm();
    }
}

package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.watch.Bounds;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * While the leader's disk is stalled, all hosts propose more than the group's limit. The excess is rejected, and the
 * rest is applied ({@link Invariant#BOUNDED}).
 */
final class ProposalOverload implements LivenessScenario {
    private static final long STALL_NS = 2_500_000_000L;
    private static final int COMMANDS = 4;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        if (leader == null) {
            return;
        }
        leader.disk().stall(world.nowNs() + STALL_NS);
        List<Operation> asked = new ArrayList<>();
        for (int i = 0; i < COMMANDS; i++) {
            phase.core().forEach(host -> phase.proposeLarge(group, host, asked));
        }
        world.runFor(STALL_NS - 1);
        Bounds.check(world, leader, phase.nodeOf(leader));
        phase.await(asked);
        asked.forEach(operation -> world.expect(
                !operation.isOpen(),
                Invariant.CALLS_END,
                operation + " was neither refused nor applied after its disk went on"));
        phase.converge(); // a leader that could not read its log meanwhile is handing over
    }
}

package io.flotilla.sim.peace;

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
final class TooMuchAtOnce implements Trial {
    private static final long STALL_NS = 2_500_000_000L;
    private static final int COMMANDS = 4;

    @Override
    public void run(World world, Liveness peace) {
        long group = peace.anyGroup();
        SimHost leader = peace.leaderOf(group);
        if (leader == null) {
            return;
        }
        leader.disk().stall(world.nowNs() + STALL_NS);
        List<Operation> asked = new ArrayList<>();
        for (int i = 0; i < COMMANDS; i++) {
            peace.core().forEach(host -> peace.proposeLarge(group, host, asked));
        }
        world.runFor(STALL_NS - 1);
        Bounds.check(world, leader, peace.nodeOf(leader));
        peace.await(asked);
        asked.forEach(operation -> world.expect(
                !operation.isOpen(),
                Invariant.CALLS_END,
                operation + " was neither refused nor applied after its disk went on"));
    }
}

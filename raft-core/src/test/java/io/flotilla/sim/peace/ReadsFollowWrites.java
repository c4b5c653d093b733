package io.flotilla.sim.peace;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * A read right after a write completes on a lagging host once that has applied the write, without any further traffic.
 */
final class ReadsFollowWrites implements Trial {
    private static final int WRITES = 3;

    @Override
    public void run(World world, Liveness peace) {
        long group = peace.anyGroup();
        for (int i = 0; i < WRITES; i++) {
            SimHost leader = peace.leaderOf(group);
            List<Operation> asked = new ArrayList<>();
            if (leader != null) {
                peace.propose(group, leader, asked);
                peace.await(asked);
            }
            peace.core().forEach(host -> peace.look(group, host, asked));
            peace.await(asked);
            asked.forEach(operation -> world.expect(
                    !operation.isOpen(), Invariant.LIVENESS, operation + " waits for its deadline after a write"));
        }
    }
}

package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * A read right after a write completes on a lagging host once that has applied the write, without any further traffic.
 */
final class ReadsFollowWrites implements LivenessScenario {
    private static final int WRITES = 3;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        for (int i = 0; i < WRITES; i++) {
            SimHost leader = phase.leaderOf(group);
            List<Operation> asked = new ArrayList<>();
            if (leader != null) {
                phase.propose(group, leader, asked);
                phase.await(asked);
            }
            phase.core().forEach(host -> phase.readOnce(group, host, asked));
            phase.await(asked);
            asked.forEach(operation -> world.expect(
                    !operation.isOpen(), Invariant.LIVENESS, operation + " waits for its deadline after a write"));
        }
    }
}

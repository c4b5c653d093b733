package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;

/** A store that is slow but not hung causes no leader change. */
final class StoreIsSlow implements LivenessScenario {
    /** The duration of each write. Commands arrive meanwhile, so the store always has work pending. */
    private static final long WRITE_NS = 1_500_000_000L;

    private static final int COMMANDS = 5;
    private static final int WRITES = 6;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        if (leader == null || !phase.isSteady()) {
            return;
        }
        List<Long> terms = phase.terms();
        for (int i = 0; i < WRITES; i++) {
            leader.disk().stall(world.nowNs() + WRITE_NS);
            for (int command = 0; command < COMMANDS; command++) {
                phase.propose(group, leader, new ArrayList<>());
                world.runFor(WRITE_NS / COMMANDS);
            }
        }
        world.runFor(WRITE_NS);
        world.expect(
                terms.equals(phase.terms()),
                Invariant.NO_VAIN_WORK,
                "a slow store of " + leader + " costs leaderships: terms " + terms + ", then " + phase.terms());
    }
}

package io.flotilla.sim.liveness;

import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.MachineCall;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/** A host syncs its on-disk state machines one at a time. A hung sync delays the others only until a timeout. */
final class SyncHangs implements LivenessScenario {
    /** The engine's timeout for a sync, and also the interval at which it starts syncs. */
    private static final long SYNC_TIMEOUT_NS = 5_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        SimHost host = phase.any(phase.core());
        List<Long> groups = host.groups();
        if (groups.size() < 2 || world.shape().get(Setting.STEP_WORKERS) > 1 || !host.hasMachineOnDisk(groups.get(0))) {
            return;
        }
        long group = phase.any(groups);
        host.machines().beforeNext(MachineCall.SYNC, group, () -> {
            long before = host.machines().syncs();
            List<Operation> asked = new ArrayList<>();
            groups.forEach(each -> phase.propose(each, host, asked));
            world.runFor(SYNC_TIMEOUT_NS - 1_000_000_000L);
            world.expect(
                    host.machines().syncs() == before, Invariant.BOUNDED, host + " syncs several machines at once");
            world.runFor(phase.soonNs() + 3 * SYNC_TIMEOUT_NS);
            world.expect(
                    host.machines().syncs() > before, Invariant.BOUNDED, host + " syncs no machine while one hangs");
            if (world.numbers().chance(50)) {
                host.close();
                throw new IllegalStateException("the process has ended");
            }
        });
        phase.propose(group, host, new ArrayList<>());
        world.runFor(phase.soonNs() + 2 * SYNC_TIMEOUT_NS);
        host.start();
        phase.converge();
    }
}

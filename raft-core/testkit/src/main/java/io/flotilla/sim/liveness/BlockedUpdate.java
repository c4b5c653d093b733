package io.flotilla.sim.liveness;

import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.MachineCall;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Blocks one update of a state machine until a read and another update are queued behind it, so that those two run as
 * one task.
 */
final class BlockedUpdate {
    private BlockedUpdate() {}

    /**
     * Runs this on the leader of a group whose state machine runs on apply threads.
     *
     * @param asked receives the queued operations
     * @param before runs once they are queued, before the blocked update returns
     */
    static void run(World world, Liveness phase, long group, SimHost leader, List<Operation> asked, Runnable before) {
        long arrivesNs = world.overdueNs(0) + 2 * phase.responseTimeNs();
        leader.machines().beforeNext(MachineCall.UPDATE, group, () -> {
            phase.readOnce(group, leader, asked);
            world.runFor(arrivesNs);
            phase.propose(group, leader, asked);
            world.runFor(arrivesNs);
            before.run();
        });
        List<Operation> first = new ArrayList<>();
        phase.propose(group, leader, first);
        phase.await(first);
    }

    /** The group's leader. Null if there is none, it may not be stable, or state machines run on the step workers. */
    @Nullable
    static SimHost leaderOf(World world, Liveness phase, long group) {
        return phase.isSteady() && !world.shape().is(Setting.APPLY_WITH_STEP) ? phase.leaderOf(group) : null;
    }
}

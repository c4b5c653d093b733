package io.flotilla.sim.peace;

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
final class BehindAnUpdate {
    private BehindAnUpdate() {}

    /**
     * Runs this on the leader of a group whose state machine runs on apply threads.
     *
     * @param asked receives the queued operations
     * @param before runs once they are queued, before the blocked update returns
     */
    static void run(World world, Liveness peace, long group, SimHost leader, List<Operation> asked, Runnable before) {
        long arrivesNs = world.overdueNs(0) + 2 * peace.answerNs();
        leader.machines().beforeNext(MachineCall.UPDATE, group, () -> {
            peace.look(group, leader, asked);
            world.runFor(arrivesNs);
            peace.propose(group, leader, asked);
            world.runFor(arrivesNs);
            before.run();
        });
        List<Operation> first = new ArrayList<>();
        peace.propose(group, leader, first);
        peace.await(first);
    }

    /** The group's leader. Null if there is none, it may not be stable, or state machines run on the step workers. */
    @Nullable
    static SimHost leaderOf(World world, Liveness peace, long group) {
        return peace.isSteady() && !world.shape().is(Setting.APPLY_WITH_STEP) ? peace.leaderOf(group) : null;
    }
}

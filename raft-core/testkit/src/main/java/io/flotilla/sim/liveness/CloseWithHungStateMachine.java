package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.MachineCall;
import java.util.ArrayList;

/** A host closes although one of its state machines does not return, and completes the requests that wait for it. */
final class CloseWithHungStateMachine implements LivenessScenario {
    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost host = BlockedUpdate.leaderOf(world, phase, group);
        if (host == null) {
            return;
        }
        BlockedUpdate.run(
                world,
                phase,
                group,
                host,
                new ArrayList<>(),
                () -> host.machines().beforeNext(MachineCall.UPDATE, group, () -> {
                    world.runFor(StateMachineHangs.REPLACED_NS);
                    host.close();
                    throw new IllegalStateException("the process has ended");
                }));
        world.runFor(phase.soonNs());
        host.start();
        phase.converge();
    }
}

package io.flotilla.sim.peace;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.MachineCall;
import java.util.ArrayList;

/** A host closes although one of its state machines does not return, and completes the requests that wait for it. */
final class MachineOutlivesHost implements Trial {
    @Override
    public void run(World world, Liveness peace) {
        long group = peace.anyGroup();
        SimHost host = BehindAnUpdate.leaderOf(world, peace, group);
        if (host == null) {
            return;
        }
        BehindAnUpdate.run(
                world,
                peace,
                group,
                host,
                new ArrayList<>(),
                () -> host.machines().beforeNext(MachineCall.UPDATE, group, () -> {
                    world.runFor(MachineHangs.REPLACED_NS);
                    host.close();
                    throw new IllegalStateException("the process has ended");
                }));
        world.runFor(peace.soonNs());
        host.start();
        peace.converge();
    }
}

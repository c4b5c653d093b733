package io.flotilla.sim.liveness;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.MachineCall;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/** An exception from a state machine's lookup, close or open affects only the caller of that operation. */
final class StateMachineThrows implements LivenessScenario {
    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost host = phase.leaderOf(group);
        if (host == null) {
            return;
        }
        NodeHost node = phase.nodeOf(host);
        host.machines().failNext(MachineCall.LOOKUP, group);
        List<Operation> asked = new ArrayList<>();
        phase.readOnce(group, host, asked);
        phase.await(asked);
        asked.forEach(read -> world.expect(
                !read.isOpen() && !read.succeeded(), Invariant.CALLS_END, read + " is not told that its lookup threw"));
        world.expect(
                fails(host, node, group),
                Invariant.CALLS_END,
                "who reads at " + host + " is not told that the lookup threw");

        host.machines().failNext(MachineCall.CLOSE, group);
        var stopped = node.groups().stopReplica(group);
        world.runFor(phase.soonNs());
        world.expect(
                stopped.isDone(),
                Invariant.CALLS_END,
                host + " does not stop group " + group + ", whose machine threw");
        host.mustBeClosed(group, "was stopped");

        host.machines().failNext(MachineCall.OPEN, group);
        world.expect(!host.startReplica(group), Invariant.STAYS_UP, host + " starts a machine that cannot be opened");
        world.expect(
                host.startReplica(group),
                Invariant.STAYS_UP,
                host + " does not start group " + group + " after a failed start");
        phase.converge();
    }

    /** Whether a stale read fails with the lookup's exception. */
    private static boolean fails(SimHost host, NodeHost node, long group) {
        host.machines().failNext(MachineCall.LOOKUP, group);
        try {
            node.staleRead(group, "anything");
            return false;
        } catch (FlotillaException.LookupFailed e) {
            return true;
        }
    }
}

package io.flotilla.sim.fault;

import io.flotilla.NodeHost;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.List;

/**
 * Stops a replica in a running process, and restarts it at once or later. It first tries a start with other initial
 * members, which must be refused.
 */
final class StopReplica implements FaultKind {
    private static final long ENDS_WITHIN_NS = 500 * Faults.MS;

    @Override
    public String name() {
        return "stop-replica";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(
                Parameter.host("host"), Parameter.group(), Parameter.ms(1, 2000), new Parameter("at-once", 0, 1));
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        SimHost host = world.host(numbers[0]);
        NodeHost node = host.node();
        long group = numbers[1];
        if (node == null || host.replicaOf(group) == 0) {
            return false;
        }
        long life = host.life();
        long waitNs = numbers[3] == 1 ? 0 : numbers[2] * Faults.MS;
        long stopNs = world.nowNs();
        var stopped = node.groups().stopReplica(group);
        host.mustEnd(stopped, ENDS_WITHIN_NS, "a stop of group " + group);
        var unused = stopped.whenComplete((nothing, cause) -> {
            if (cause == null && host.life() == life) {
                // The retry of an earlier start may succeed before this callback runs.
                if (!host.hasStartedAfter(group, stopNs)) {
                    host.mustBeClosed(group, "was stopped");
                }
                world.after(waitNs, () -> startAgain(host, group, life));
            }
        });
        return true;
    }

    private static void startAgain(SimHost host, long group, long life) {
        if (host.life() == life) {
            host.startWrongly(group);
            host.startReplica(group);
        }
    }
}

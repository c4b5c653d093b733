package io.flotilla.sim.liveness;

import io.flotilla.NodeHost;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.testkit.InMemoryDisk.FailedSave;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** A stop with writes in flight completes once they are all durable, or the store has failed. */
final class StopWithWritesInFlight implements LivenessScenario {
    /** More than a worker submits before the first is durable. */
    private static final int WRITES = 5;

    private static final long STALL_NS = 1_000_000_000L;
    /** The delay until the process with the failed store restarts. */
    private static final long MENDED_NS = 3_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        if (leader == null || !phase.isSteady()) {
            return;
        }
        NodeHost node = phase.nodeOf(leader);
        boolean fails = world.numbers().chance(50);
        long stallNs = WRITES * phase.responseTimeNs() + STALL_NS;
        leader.disk().stall(world.nowNs() + stallNs);
        for (int i = 0; i < WRITES; i++) {
            phase.propose(group, leader, new ArrayList<>());
            world.runFor(phase.responseTimeNs());
        }
        if (fails) {
            leader.disk().failNextSave(FailedSave.LOST, MENDED_NS);
        }
        long written = node.info(group).lastIndex();
        AtomicLong durable = new AtomicLong(-1);
        var unused = node.groups()
                .stopReplica(group)
                .thenRun(() -> durable.set(world.facts()
                        .group(group)
                        .replica(leader.replicaOf(group))
                        .disk()
                        .last()));
        world.runFor(stallNs + phase.soonNs());
        world.expect(
                durable.get() >= 0,
                Invariant.CALLS_END,
                leader + " does not end a stop of group " + group + " behind writes");
        world.expect(
                fails || durable.get() >= written,
                Invariant.CALLS_END,
                leader + " has stopped group " + group + " with " + durable + " of " + written + " entries durable");
        leader.startReplica(group);
        phase.converge();
    }
}

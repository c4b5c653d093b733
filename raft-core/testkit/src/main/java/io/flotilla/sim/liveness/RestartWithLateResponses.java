package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.ArrayList;

/**
 * A restarted process must not match late responses for its predecessor to its own requests. A leader with a slow disk
 * sends such responses.
 */
final class RestartWithLateResponses implements LivenessScenario {
    /** Shorter than the stall after which a host gives up its leaderships. */
    private static final long STALL_NS = 3_500_000_000L;
    /** Enough to connect again. */
    private static final long CONNECTED_NS = 200_000_000L;

    private static final int REQUESTS = 4;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        SimHost host = phase.any(phase.core());
        if (leader == null || leader == host || host.replicaOf(group) == 0) {
            return;
        }
        leader.disk().stall(world.nowNs() + STALL_NS);
        for (int life = 0; life < 2; life++) {
            host.kill();
            host.start();
            world.runFor(CONNECTED_NS + phase.electionNs());
            for (int i = 0; i < REQUESTS; i++) {
                phase.propose(group, host, new ArrayList<>());
            }
            world.runFor(phase.responseTimeNs());
        }
        world.runFor(STALL_NS);
        phase.converge();
    }
}

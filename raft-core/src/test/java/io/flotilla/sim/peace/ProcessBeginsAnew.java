package io.flotilla.sim.peace;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.ArrayList;

/**
 * A restarted process must not match late responses for its predecessor to its own requests. A leader with a slow disk
 * sends such responses.
 */
final class ProcessBeginsAnew implements Trial {
    /** Shorter than the stall after which a host gives up its leaderships. */
    private static final long STALL_NS = 3_500_000_000L;
    /** Enough to connect again. */
    private static final long CONNECTED_NS = 200_000_000L;

    private static final int REQUESTS = 4;

    @Override
    public void run(World world, Liveness peace) {
        long group = peace.anyGroup();
        SimHost leader = peace.leaderOf(group);
        SimHost host = peace.any(peace.core());
        if (leader == null || leader == host || host.replicaOf(group) == 0) {
            return;
        }
        leader.disk().stall(world.nowNs() + STALL_NS);
        for (int life = 0; life < 2; life++) {
            host.kill();
            host.start();
            world.runFor(CONNECTED_NS + peace.electionNs());
            for (int i = 0; i < REQUESTS; i++) {
                peace.propose(group, host, new ArrayList<>());
            }
            world.runFor(peace.answerNs());
        }
        world.runFor(STALL_NS);
        peace.converge();
    }
}

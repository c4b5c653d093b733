package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/** A broken connection fails only the requests that were sent on it. */
final class ConnectionBreaks implements LivenessScenario {
    /** This many concurrent proposals fit within any host's limits. */
    private static final int MOST = 16;

    @Override
    public void run(World world, Liveness phase) {
        SimHost host = phase.any(phase.core());
        SimHost other = phase.any(phase.core());
        List<Long> terms = phase.terms();
        List<Operation> asked = new ArrayList<>();
        for (long group : host.groups()) {
            if (asked.size() < MOST && phase.leaderOf(group) != other) {
                phase.propose(group, host, asked);
            }
        }
        world.runFor(world.numbers().below(phase.responseTimeNs()));
        world.network().reset(host.number(), other.number());
        phase.await(asked);
        boolean led = phase.isSteady() && terms.equals(phase.terms());
        asked.forEach(operation -> world.expect(
                !led || operation.succeeded(),
                Invariant.ISOLATION,
                operation + " at " + host + " fails for a connection to " + other + ", which does not lead its group"));
    }
}

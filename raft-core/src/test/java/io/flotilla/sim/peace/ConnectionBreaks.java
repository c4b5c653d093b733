package io.flotilla.sim.peace;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/** A broken connection fails only the requests that were sent on it. */
final class ConnectionBreaks implements Trial {
    /** This many concurrent proposals fit within any host's limits. */
    private static final int MOST = 16;

    @Override
    public void run(World world, Liveness peace) {
        SimHost host = peace.any(peace.core());
        SimHost other = peace.any(peace.core());
        List<Long> terms = peace.terms();
        List<Operation> asked = new ArrayList<>();
        for (long group : host.groups()) {
            if (asked.size() < MOST && peace.leaderOf(group) != other) {
                peace.propose(group, host, asked);
            }
        }
        world.runFor(world.numbers().below(peace.answerNs()));
        world.network().reset(host.number(), other.number());
        peace.await(asked);
        boolean led = peace.isSteady() && terms.equals(peace.terms());
        asked.forEach(operation -> world.expect(
                !led || operation.succeeded(),
                Invariant.ISOLATION,
                operation + " at " + host + " fails for a connection to " + other + ", which does not lead its group"));
    }
}

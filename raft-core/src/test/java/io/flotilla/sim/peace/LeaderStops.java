package io.flotilla.sim.peace;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/** A request for a leader whose replica is stopped waits only for the next leader, not until its deadline. */
final class LeaderStops implements Trial {
    @Override
    public void run(World world, Liveness peace) {
        long group = peace.anyGroup();
        SimHost leader = peace.leaderOf(group);
        List<SimHost> others = new ArrayList<>(peace.core());
        others.remove(leader);
        if (leader == null || !peace.hasQuorums(others)) {
            return;
        }
        var stopped = peace.nodeOf(leader).stopReplica(group);
        leader.mustEnd(stopped, peace.soonNs(), "a stop of group " + group + " in peace");
        world.runFor(world.numbers().below(peace.answerNs()));
        List<Operation> asked = new ArrayList<>();
        others.forEach(host -> peace.propose(group, host, asked));
        peace.await(asked);
        asked.forEach(operation -> world.expect(
                !operation.isOpen(),
                Invariant.LIVENESS,
                operation + " waits for its deadline after " + leader + " has stopped its replica"));
        leader.startReplica(group);
        peace.converge();
    }
}

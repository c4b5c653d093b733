package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/** A request for a leader whose replica is stopped waits only for the next leader, not until its deadline. */
final class LeaderStops implements LivenessScenario {
    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        List<SimHost> others = new ArrayList<>(phase.core());
        others.remove(leader);
        if (leader == null || !phase.hasQuorums(others)) {
            return;
        }
        var stopped = phase.nodeOf(leader).groups().stopReplica(group);
        leader.mustEnd(stopped, phase.soonNs(), "a stop of group " + group + " in peace");
        world.runFor(world.numbers().below(phase.responseTimeNs()));
        List<Operation> asked = new ArrayList<>();
        others.forEach(host -> phase.propose(group, host, asked));
        phase.await(asked);
        asked.forEach(operation -> world.expect(
                !operation.isOpen(),
                Invariant.LIVENESS,
                operation + " waits for its deadline after " + leader + " has stopped its replica"));
        leader.startReplica(group);
        phase.converge();
    }
}

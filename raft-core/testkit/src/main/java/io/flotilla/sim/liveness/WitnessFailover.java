package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.ArrayList;
import java.util.List;

/** A group with a witness keeps writing after its leader dies with entries that no other full replica has received. */
final class WitnessFailover implements LivenessScenario {
    @Override
    public void run(World world, Liveness phase) {
        if (world.shape().witnesses() == 0 || !phase.isSteady()) {
            return;
        }
        phase.converge();
        world.runFor(phase.electionNs());
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        List<SimHost> others = new ArrayList<>(phase.core());
        others.remove(leader);
        if (leader == null || !phase.hasQuorums(others) || !world.network().areConnected(phase.core())) {
            return;
        }
        for (SimHost other : others) {
            if (!other.isWitness(group)) {
                world.network().link(leader.number(), other.number()).cut(world.nowNs() + phase.electionNs());
            }
        }
        phase.propose(group, leader, new ArrayList<>());
        // Too short for the leader to give up on the second copy.
        world.runFor(phase.electionNs() / 4);
        leader.kill();
        phase.core().remove(leader);
        phase.converge();
        phase.core().add(leader);
        leader.start();
        phase.converge();
    }
}

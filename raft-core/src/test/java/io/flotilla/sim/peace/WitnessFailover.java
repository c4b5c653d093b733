package io.flotilla.sim.peace;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.ArrayList;
import java.util.List;

/** A group with a witness keeps writing after its leader dies with entries that no other full replica has received. */
final class WitnessFailover implements Trial {
    @Override
    public void run(World world, Liveness peace) {
        if (world.shape().witnesses() == 0 || !peace.isSteady()) {
            return;
        }
        peace.converge();
        world.runFor(peace.electionNs());
        long group = peace.anyGroup();
        SimHost leader = peace.leaderOf(group);
        List<SimHost> others = new ArrayList<>(peace.core());
        others.remove(leader);
        if (leader == null || !peace.hasQuorums(others) || !world.network().areConnected(peace.core())) {
            return;
        }
        for (SimHost other : others) {
            if (!other.isWitness(group)) {
                world.network().link(leader.number(), other.number()).cut(world.nowNs() + peace.electionNs());
            }
        }
        peace.propose(group, leader, new ArrayList<>());
        // Too short for the leader to give up on the second copy.
        world.runFor(peace.electionNs() / 4);
        leader.kill();
        peace.core().remove(leader);
        peace.converge();
        peace.core().add(leader);
        leader.start();
        peace.converge();
    }
}

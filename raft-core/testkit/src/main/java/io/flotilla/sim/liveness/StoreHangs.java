package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;

/** A host with a hung log store gives up its leaderships, if other hosts can take them. */
final class StoreHangs implements LivenessScenario {
    /** The engine's stall timeout is five seconds, and is checked every second. */
    private static final long STALL_TIMEOUT_NS = 7_000_000_000L;

    private static final long TIMEOUTS = 5;

    /** A transfer usually takes at most this many response times. */
    private static final long ANSWERS = 6;
    /** The interval at which workers check their store. */
    private static final long LOOK_NS = 1_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        List<SimHost> others = new ArrayList<>(phase.core());
        others.remove(leader);
        if (leader == null || !phase.hasQuorums(others)) {
            return;
        }
        long hangsNs = STALL_TIMEOUT_NS + TIMEOUTS * phase.electionNs();
        long answersAtNs = world.nowNs() + 2 * hangsNs;
        leader.disk().stall(answersAtNs);
        while (leader.storeOwesNs() == 0) {
            phase.propose(group, leader, new ArrayList<>());
            world.runFor(phase.responseTimeNs());
        }
        world.runFor(hangsNs);
        // A write that began before the stall may have completed, with no other pending for a while.
        boolean stalled = leader.storeOwesNs() >= STALL_TIMEOUT_NS;
        world.expect(
                !phase.isSteady() || !stalled || phase.leaderOf(group) != leader,
                Invariant.NO_VAIN_WORK,
                leader + " leads group " + group + " although its log store hangs");
        world.runFor(answersAtNs - world.nowNs());
        handBack(world, phase, leader);
        phase.converge();
    }

    /**
     * Transfers all groups to the host once its store responds. It must keep them, so its workers must have cleared
     * the stall.
     */
    private static void handBack(World world, Liveness phase, SimHost host) {
        while (host.storeOwesNs() > 0) {
            world.runFor(phase.responseTimeNs());
        }
        for (long group : host.groups()) {
            host.transfer(group, host.replicaOf(group), LOOK_NS);
        }
        world.runFor(ANSWERS * phase.responseTimeNs());
        List<Long> given = new ArrayList<>(host.groups());
        given.removeIf(group -> phase.leaderOf(group) != host);
        world.runFor(2 * LOOK_NS);
        given.forEach(group -> world.expect(
                !phase.isSteady() || phase.leaderOf(group) == host,
                Invariant.NO_VAIN_WORK,
                host + " does not keep group " + group + " although its log store answers again"));
    }
}

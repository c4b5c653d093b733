package io.flotilla.sim.liveness;

import io.flotilla.engine.flow.Timings;
import io.flotilla.sim.Setting;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;

/** Without requests, neither logs nor state machines access their disks ({@link Invariant#NO_VAIN_WORK}). */
final class IdleDisks implements LivenessScenario {
    /** Long enough for the compactions and syncs of earlier requests, which run every few seconds. */
    private static final long SETTLED_NS = 12_000_000_000L;

    private static final long IDLE_NS = 6_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        // A host also writes once when it forgets a peer that the faults have taken away.
        Timings timings = new Timings();
        timings.onReplicaStarted(world.shape().get(Setting.ELECTION_MS) * 1_000_000);
        world.runFor(SETTLED_NS + timings.peerExpiryNs());
        long before = diskWork(world);
        world.runFor(IDLE_NS);
        long work = diskWork(world) - before;
        world.expect(
                work == 0,
                Invariant.NO_VAIN_WORK,
                work + " times a disk had something to do though nobody asked anything");
    }

    private static long diskWork(World world) {
        long syncs = world.hosts().stream()
                .mapToLong(host -> host.machines().syncs())
                .sum();
        return world.events(World.DISK) + syncs;
    }
}

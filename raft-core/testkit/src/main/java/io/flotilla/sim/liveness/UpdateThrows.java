package io.flotilla.sim.liveness;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * When a state machine throws, its replica's pending updates, reads and leadership transfers complete at once ({@link
 * Invariant#CALLS_END}).
 */
final class UpdateThrows implements LivenessScenario {
    private static final long MENDED_NS = 2_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost host = BlockedUpdate.leaderOf(world, phase, group);
        if (host == null) {
            return;
        }
        long notifyNs = world.overdueNs(0);
        List<Operation> asked = new ArrayList<>();
        AtomicReference<CompletableFuture<?>> handedOver = new AtomicReference<>();
        BlockedUpdate.run(world, phase, group, host, asked, () -> {
            host.machines().failNextUpdate(group, 2 * notifyNs + MENDED_NS);
            long target = Liveness.nextMember(phase.nodeOf(host).info(group));
            handedOver.set(host.handOver(group, target, 2 * phase.soonNs()));
        });
        CompletableFuture<?> transfer = handedOver.get();
        if (transfer == null) {
            return; // the first update was rejected, so the state machine was never called
        }
        world.runFor(notifyNs);
        asked.forEach(operation -> world.expect(
                !operation.isOpen(),
                Invariant.CALLS_END,
                operation + " of " + host + " waits although the machine threw"));
        world.expect(
                transfer.isDone(),
                Invariant.CALLS_END,
                "who hands over group " + group + " at " + host + " waits although the machine threw");
        world.runFor(2 * notifyNs + MENDED_NS);
        phase.converge();
    }
}

package io.flotilla.sim.liveness;

import io.flotilla.NodeHost;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.concurrent.CompletableFuture;

/** A stop or resume that waits for the store completes when the host is closed ({@code CALLS_END}). */
final class CloseWithPendingControls implements LivenessScenario {
    @Override
    public void run(World world, Liveness phase) {
        SimHost host = phase.any(phase.core());
        NodeHost node = phase.nodeOf(host);
        long answerNs = phase.responseTimeNs();
        host.disk().stall(world.nowNs() + 4 * answerNs);
        for (long group : host.groups()) {
            boolean stops = world.numbers().chance(50);
            CompletableFuture<?> asked =
                    stops ? node.groups().stopReplica(group) : node.groups().resume(group);
            host.mustEnd(asked, phase.soonNs(), stops ? "a stop" : "a resume");
        }
        if (world.numbers().chance(80)) {
            world.runFor(answerNs);
        }
        host.close();
        host.start();
        phase.converge();
    }
}

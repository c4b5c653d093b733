package io.flotilla.sim.peace;

import io.flotilla.NodeHost;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.concurrent.CompletableFuture;

/** A stop or resume that waits for the store completes when the host is closed ({@code CALLS_END}). */
final class CloseBehindOrders implements Trial {
    @Override
    public void run(World world, Liveness peace) {
        SimHost host = peace.any(peace.core());
        NodeHost node = peace.nodeOf(host);
        long answerNs = peace.answerNs();
        host.disk().stall(world.nowNs() + 4 * answerNs);
        for (long group : host.groups()) {
            boolean stops = world.numbers().chance(50);
            CompletableFuture<?> asked = stops ? node.stopReplica(group) : node.resume(group);
            host.mustEnd(asked, peace.soonNs(), stops ? "a stop" : "a resume");
        }
        if (world.numbers().chance(80)) {
            world.runFor(answerNs);
        }
        host.close();
        host.start();
        peace.converge();
    }
}

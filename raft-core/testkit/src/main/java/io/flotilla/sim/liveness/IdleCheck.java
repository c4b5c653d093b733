package io.flotilla.sim.liveness;

import io.flotilla.NodeHost;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * {@link Invariant#BOUNDED}: an idle host holds no proposal bytes, windows, reads, unsent messages or timers.
 * Transient work, such as a compaction's write, is absent at some check; a leak is present at all of them.
 */
final class IdleCheck {
    private static final long BETWEEN_LOOKS_NS = 100_000_000;
    private static final int LOOKS = 100;

    private final World world;
    /** Hosts that have not yet been seen idle. */
    private final List<SimHost> busy;

    IdleCheck(World world, List<SimHost> hosts) {
        this.world = world;
        this.busy = new ArrayList<>(hosts);
    }

    /** Polls the hosts until each was seen idle. Throws a {@link Violation} if one never is. */
    void await() {
        for (int look = 0; look < LOOKS && !busy.isEmpty(); look++) {
            world.runFor(BETWEEN_LOOKS_NS);
            busy.removeIf(host -> isAtRest(host));
        }
        for (Iterator<SimHost> all = busy.iterator(); all.hasNext(); ) {
            SimHost host = all.next();
            NodeHost node = host.node();
            throw world.violated(
                    Invariant.BOUNDED,
                    host + " is not at rest although nobody asks anything: "
                            + (node == null ? "down" : node.info().underWay()));
        }
    }

    private static boolean isAtRest(SimHost host) {
        NodeHost node = host.node();
        return node != null && node.info().underWay().isEmpty();
    }
}

package io.flotilla.sim.watch;

import io.flotilla.NodeHost;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.Map;

/** {@link Invariant#BOUNDED}: unapplied proposals stay within the memory limits of the groups and of the host. */
public final class Bounds {
    private Bounds() {}

    public static void check(World world, SimHost host, NodeHost node) {
        // Gauges can be a second old, and so can include a group that the host has since left.
        long groups = world.shape().changesMembers()
                ? world.shape().get(Setting.GROUPS)
                : host.groups().size();
        check(
                world,
                host,
                node,
                groups * (world.shape().get(Setting.GROUP_LIMIT_KB) << 10),
                world.shape().get(Setting.HOST_LIMIT_KB) << 10);
    }

    /** As {@link #check(World, SimHost, NodeHost)}, with other limits. */
    public static void check(World world, SimHost host, NodeHost node, long ofGroups, long ofHost) {
        Map<String, Long> waiting = node.info().underWay();
        expect(world, host, waiting, "proposal_bytes", Math.min(ofGroups, ofHost));
        expect(world, host, waiting, "memory_lent_bytes", ofHost);
    }

    private static void expect(World world, SimHost host, Map<String, Long> waiting, String name, long limit) {
        long bytes = waiting.getOrDefault(name, 0L);
        if (bytes > limit) {
            throw world.violated(
                    Invariant.BOUNDED, host + " holds " + bytes + " bytes as " + name + ", more than " + limit);
        }
    }
}

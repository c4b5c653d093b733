package io.flotilla.sim.peace;

import io.flotilla.GroupInfo;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.List;

/**
 * Logs are compacted up to what every member has and the local state machine has synced. The compaction survives a
 * power failure ({@link Invariant#BOUNDED}).
 */
final class LogsForget implements Trial {
    /** Match index broadcasts, syncs and compactions take a few rounds of five seconds. */
    private static final long FORGOTTEN_NS = 30_000_000_000L;

    @Override
    public void run(World world, Liveness peace) {
        boolean allAreThere = peace.core().size() == world.hosts().size();
        if (!allAreThere || world.shape().get(Setting.MACHINE) != Setting.ON_DISK) {
            return;
        }
        peace.converge();
        world.runFor(FORGOTTEN_NS);
        mustHaveForgotten(world, peace, peace.core());
        SimHost host = peace.any(peace.core());
        host.crash();
        host.start();
        world.runFor(peace.electionNs());
        mustHaveForgotten(world, peace, List.of(host));
        peace.converge();
    }

    private static void mustHaveForgotten(World world, Liveness peace, List<SimHost> hosts) {
        for (SimHost host : hosts) {
            for (GroupInfo info : peace.nodeOf(host).info().groups()) {
                world.expect(
                        info.firstIndex() > world.facts().group(info.groupId()).committedCommand()
                                || !host.hasMachineOnDisk(info.groupId()),
                        Invariant.BOUNDED,
                        host + " keeps a log that nobody needs: " + info);
            }
        }
    }
}

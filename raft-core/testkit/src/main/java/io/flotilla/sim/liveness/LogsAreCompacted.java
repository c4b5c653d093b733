package io.flotilla.sim.liveness;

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
final class LogsAreCompacted implements LivenessScenario {
    /** Match index broadcasts, syncs and compactions take a few rounds of five seconds. */
    private static final long FORGOTTEN_NS = 30_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        boolean allAreThere = phase.core().size() == world.hosts().size();
        if (!allAreThere || world.shape().get(Setting.MACHINE) != Setting.ON_DISK) {
            return;
        }
        phase.converge();
        world.runFor(FORGOTTEN_NS);
        mustHaveForgotten(world, phase, phase.core());
        SimHost host = phase.any(phase.core());
        host.crash();
        host.start();
        world.runFor(phase.electionNs());
        mustHaveForgotten(world, phase, List.of(host));
        phase.converge();
    }

    private static void mustHaveForgotten(World world, Liveness phase, List<SimHost> hosts) {
        for (SimHost host : hosts) {
            for (GroupInfo info : phase.nodeOf(host).info().groups()) {
                world.expect(
                        info.firstIndex() > world.facts().group(info.groupId()).committedCommand()
                                || !host.hasMachineOnDisk(info.groupId()),
                        Invariant.BOUNDED,
                        host + " keeps a log that nobody needs: " + info);
            }
        }
    }
}

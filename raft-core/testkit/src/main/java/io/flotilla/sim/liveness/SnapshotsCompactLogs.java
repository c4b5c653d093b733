package io.flotilla.sim.liveness;

import io.flotilla.GroupInfo;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;

/**
 * A requested snapshot of an in-memory state machine compacts its log, and the replica recovers from it after a power
 * failure ({@link Invariant#BOUNDED}).
 */
final class SnapshotsCompactLogs implements LivenessScenario {
    private static final long SAVED_NS = 20_000_000_000L;
    /** Match index broadcasts take a few rounds of five seconds. */
    private static final long FORGOTTEN_NS = 30_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        boolean allAreThere = phase.core().size() == world.hosts().size();
        if (!allAreThere || world.shape().get(Setting.MACHINE) == Setting.ON_DISK) {
            return;
        }
        phase.converge();
        for (SimHost host : phase.core()) {
            for (long group : host.groups()) {
                var saved = phase.nodeOf(host).snapshot(group, Duration.ofNanos(SAVED_NS));
                host.mustEnd(saved, world.overdueNs(SAVED_NS), "a snapshot of group " + group);
            }
        }
        world.runFor(SAVED_NS + FORGOTTEN_NS);
        for (SimHost host : phase.core()) {
            for (GroupInfo info : phase.nodeOf(host).info().groups()) {
                world.expect(
                        info.firstIndex() > world.facts().group(info.groupId()).committedCommand(),
                        Invariant.BOUNDED,
                        host + " keeps a log that is in a snapshot: " + info);
            }
        }
        SimHost host = phase.any(phase.core());
        host.crash();
        host.start();
        phase.converge();
    }
}

package io.flotilla.sim.liveness;

import io.flotilla.GroupInfo;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Every member that has an entry soon learns of its commit, even if no further entry follows. */
final class CommitPropagates implements LivenessScenario {
    /** The longest delay of a commit index that cannot be piggybacked. */
    private static final long TICK_NS = 10_000_000;
    /** A notification can be lost with its connection, and then waits for the next heartbeat. */
    private static final int ATTEMPTS = 4;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost leader = phase.leaderOf(group);
        long notifyNs = 2 * TICK_NS + 3 * phase.responseTimeNs() + world.shape().get(Setting.CPU_US) * 10_000;
        if (leader == null || notifyNs > world.shape().get(Setting.HEARTBEAT_MS) * 500_000) {
            return; // the next heartbeat would carry it just as soon
        }
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (isTold(world, phase, leader, group, notifyNs)) {
                return;
            }
        }
        throw world.violated(
                Invariant.LIVENESS,
                "members have the entries of group " + group + " and learn late that they are committed");
    }

    private static boolean isTold(World world, Liveness phase, SimHost leader, long group, long notifyNs) {
        List<Operation> asked = new ArrayList<>();
        phase.propose(group, leader, asked);
        phase.await(asked);
        long index = asked.get(0).index();
        List<SimHost> holders = new ArrayList<>(phase.core());
        holders.removeIf(host -> !says(phase, host, info -> info.groupId() == group && info.lastIndex() >= index));
        world.runFor(notifyNs);
        return holders.stream()
                .allMatch(host -> says(phase, host, info -> info.groupId() == group && info.commitIndex() >= index));
    }

    /** Whether any replica of the host matches. */
    private static boolean says(Liveness phase, SimHost host, Predicate<GroupInfo> what) {
        return phase.nodeOf(host).info().groups().stream().anyMatch(what);
    }
}

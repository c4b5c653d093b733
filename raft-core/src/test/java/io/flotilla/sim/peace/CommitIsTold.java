package io.flotilla.sim.peace;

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
final class CommitIsTold implements Trial {
    /** The longest delay of a commit index that cannot be piggybacked. */
    private static final long TICK_NS = 10_000_000;
    /** A notification can be lost with its connection, and then waits for the next heartbeat. */
    private static final int ATTEMPTS = 4;

    @Override
    public void run(World world, Liveness peace) {
        long group = peace.anyGroup();
        SimHost leader = peace.leaderOf(group);
        long toldNs = 2 * TICK_NS + 3 * peace.answerNs() + world.shape().get(Setting.CPU_US) * 10_000;
        if (leader == null || toldNs > world.shape().get(Setting.HEARTBEAT_MS) * 500_000) {
            return; // the next heartbeat would carry it just as soon
        }
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (isTold(world, peace, leader, group, toldNs)) {
                return;
            }
        }
        throw world.violated(
                Invariant.LIVENESS,
                "members have the entries of group " + group + " and learn late that they are committed");
    }

    private static boolean isTold(World world, Liveness peace, SimHost leader, long group, long toldNs) {
        List<Operation> asked = new ArrayList<>();
        peace.propose(group, leader, asked);
        peace.await(asked);
        long index = asked.get(0).index();
        List<SimHost> holders = new ArrayList<>(peace.core());
        holders.removeIf(host -> !says(peace, host, info -> info.groupId() == group && info.lastIndex() >= index));
        world.runFor(toldNs);
        return holders.stream()
                .allMatch(host -> says(peace, host, info -> info.groupId() == group && info.commitIndex() >= index));
    }

    /** Whether any replica of the host matches. */
    private static boolean says(Liveness peace, SimHost host, Predicate<GroupInfo> what) {
        return peace.nodeOf(host).info().groups().stream().anyMatch(what);
    }
}

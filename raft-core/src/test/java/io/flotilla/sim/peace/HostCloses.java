package io.flotilla.sim.peace;

import io.flotilla.GroupInfo;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;

/**
 * A gracefully closing host transfers its leaderships to reachable members, so no group waits for an election timeout.
 */
final class HostCloses implements Trial {
    private static final long SILENT_TIMEOUTS = 8;
    /** A closing host waits this long for its transfers, and retries once a second. */
    private static final long CLOSES_WITHIN_NS = 2_000_000_000L;

    private static final long LOOK_NS = 1_000_000_000L;

    @Override
    public void run(World world, Liveness peace) {
        SimHost host = peace.leaderOf(peace.anyGroup());
        List<SimHost> others = new ArrayList<>(peace.core());
        others.remove(host);
        if (host == null || !peace.hasQuorums(others)) {
            return;
        }
        SimHost silent = peace.any(others);
        List<SimHost> heard = new ArrayList<>(others);
        heard.remove(silent);
        if (peace.hasQuorums(heard)) {
            world.network().split(1L << silent.index(), world.nowNs() + SILENT_TIMEOUTS * peace.electionNs());
            world.runFor(2 * peace.electionNs());
        }
        List<Long> led = new ArrayList<>();
        for (GroupInfo info : peace.nodeOf(host).info().groups()) {
            if (info.leader().replicaId() == info.replicaId()) {
                led.add(info.groupId());
            }
        }
        // A message lost with its connection is repeated after an election timeout. That is too late for a vote, but
        // usually in time for a TimeoutNow.
        boolean heardByAll =
                peace.isSteady() && world.network().areConnected(isToldAgain(world, peace) ? others : peace.core());
        host.close();
        world.runFor(peace.electionNs() / 2);
        led.forEach(group -> world.expect(
                !heardByAll || peace.leaderOf(group) != null,
                Invariant.LIVENESS,
                "nobody leads group " + group + " after " + host + " was closed"));
        world.runFor(SILENT_TIMEOUTS * peace.electionNs());
        host.start();
        peace.converge();
    }

    /** Whether a lost TimeoutNow is repeated before the host stops waiting for its transfers. */
    private static boolean isToldAgain(World world, Liveness peace) {
        long noticedNs = world.shape().get(Setting.CONNECTION_TIMEOUT_MS) * 1_000_000;
        return noticedNs + peace.electionNs() + LOOK_NS < CLOSES_WITHIN_NS;
    }
}

package io.flotilla.sim.liveness;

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
final class HostCloses implements LivenessScenario {
    private static final long SILENT_TIMEOUTS = 8;
    /** A closing host waits this long for its transfers, and retries once a second. */
    private static final long CLOSES_WITHIN_NS = 2_000_000_000L;

    private static final long LOOK_NS = 1_000_000_000L;

    @Override
    public void run(World world, Liveness phase) {
        SimHost host = phase.leaderOf(phase.anyGroup());
        List<SimHost> others = new ArrayList<>(phase.core());
        others.remove(host);
        if (host == null || !phase.hasQuorums(others)) {
            return;
        }
        SimHost silent = phase.any(others);
        List<SimHost> heard = new ArrayList<>(others);
        heard.remove(silent);
        if (phase.hasQuorums(heard)) {
            world.network().split(1L << silent.index(), world.nowNs() + SILENT_TIMEOUTS * phase.electionNs());
            world.runFor(2 * phase.electionNs());
        }
        List<Long> led = new ArrayList<>();
        for (GroupInfo info : phase.nodeOf(host).info().groups()) {
            if (info.leader().replicaId() == info.replicaId()) {
                led.add(info.groupId());
            }
        }
        // A message lost with its connection is repeated after an election timeout. That is too late for a vote, but
        // usually in time for a TimeoutNow.
        boolean heardByAll =
                phase.isSteady() && world.network().areConnected(isToldAgain(world, phase) ? others : phase.core());
        host.close();
        world.runFor(phase.electionNs() / 2);
        led.forEach(group -> world.expect(
                !heardByAll || phase.leaderOf(group) != null,
                Invariant.LIVENESS,
                "nobody leads group " + group + " after " + host + " was closed"));
        world.runFor(SILENT_TIMEOUTS * phase.electionNs());
        host.start();
        phase.converge();
    }

    /** Whether a lost TimeoutNow is repeated before the host stops waiting for its transfers. */
    private static boolean isToldAgain(World world, Liveness phase) {
        long noticedNs = world.shape().get(Setting.CONNECTION_TIMEOUT_MS) * 1_000_000;
        return noticedNs + phase.electionNs() + LOOK_NS < CLOSES_WITHIN_NS;
    }
}

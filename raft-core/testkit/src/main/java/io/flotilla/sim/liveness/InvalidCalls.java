package io.flotilla.sim.liveness;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Invalid calls are rejected at once, and leak nothing. A timeout of any length is valid. */
final class InvalidCalls implements LivenessScenario {
    private static final Duration FOR_EVER = Duration.ofSeconds(Long.MAX_VALUE);
    private static final int BYTES = 1000;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost host = phase.any(phase.core());
        if (host.replicaOf(group) == 0) {
            return;
        }
        NodeHost node = phase.nodeOf(host);
        CompletableFuture<?> ready = node.ready(group, FOR_EVER);
        CompletableFuture<?> large =
                node.propose(group, new byte[Limits.MAX_PAYLOAD_BYTES + 1], FOR_EVER, Routing.FORWARD);
        world.expect(
                large.isCompletedExceptionally(),
                Invariant.WELL_FORMED,
                host + " takes a command that is too long for any entry");
        ByteView buffer = new ByteView(new byte[BYTES]);
        refused(world, () -> {
            var unused = node.propose(group, buffer, 1, BYTES, FOR_EVER, Routing.FORWARD);
        });

        long another = world.shape().get(Setting.GROUPS) + 1;
        String name = host.toString();
        int heartbeatMs = world.shape().number(Setting.HEARTBEAT_MS);
        refused(
                world,
                () -> start(
                        node,
                        GroupConfig.founding(another, 1, Map.of(1L, name))
                                .withElectionTimeoutMs(heartbeatMs)
                                .withMaxUncommittedBytes(Limits.MAX_FRAME_BYTES)));
        int electionMs = world.shape().number(Setting.ELECTION_MS);
        refused(
                world,
                () -> start(
                        node,
                        GroupConfig.founding(another, 1, Map.of(1L, "another"))
                                .withElectionTimeoutMs(electionMs)
                                .withMaxUncommittedBytes(Limits.MAX_FRAME_BYTES)));
        world.runFor(phase.soonNs());
        world.expect(ready.isDone(), Invariant.LIVENESS, host + " is not ready for group " + group);
    }

    private static void start(NodeHost node, GroupConfig config) {
        node.startReplica(config, StateMachineFactory.inMemory((group, replica) -> new CounterMachine()));
    }

    private static void refused(World world, Runnable call) {
        try {
            call.run();
        } catch (FlotillaException.InvalidRequest | IndexOutOfBoundsException e) {
            return;
        }
        throw world.violated(Invariant.WELL_FORMED, "a call that makes no sense is taken");
    }
}

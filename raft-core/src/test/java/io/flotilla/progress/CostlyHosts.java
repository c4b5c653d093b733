package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.placement.Placement;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Five simulated hosts whose counters take a time that the test sets by host or by group. */
final class CostlyHosts implements AutoCloseable {
    static final long HOUR_MS = 3_600_000;
    static final byte[] COMMAND = {1};

    final Stage stage;
    final Writes writes;
    /** By host: the fixed duration of an update, such as that of an fsync. */
    final Map<String, Long> batchMs = new TreeMap<>();
    /** By group: the duration of each command or lookup. */
    final Map<Long, Long> callMs = new TreeMap<>();
    /** By group: the duration of {@code deleteState}. */
    final Map<Long, Long> cleanupMs = new TreeMap<>();

    CostlyHosts() {
        this(Deployment.FAST, EngineConfig.DEFAULT, false);
    }

    CostlyHosts(Shape shape, EngineConfig engine, boolean placement) {
        stage = new Stage(
                shape.with(Setting.HOSTS, 5).with(Setting.UPDATE_US, 1), 1, engine, InternalLimits.PRODUCTION);
        writes = new Writes(stage);
        stage.configure((host, config) -> config.resolver(new Resolver(host)).placement(placement));
        IntStream.rangeClosed(1, 5).forEach(this::start);
    }

    NodeHost host(int number) {
        return stage.host("h" + number);
    }

    void start(int number) {
        Resolver resolver = new Resolver("h" + number);
        assertThat(stage.start("h" + number)
                        .groups()
                        .startAll(group -> group == Placement.METADATA_GROUP ? null : resolver.factory(group)))
                .isEmpty();
    }

    /** Creates a group that the first of these hosts leads. */
    void create(long group, String... hosts) {
        Map<Long, String> members = new TreeMap<>();
        for (String host : hosts) {
            members.put(members.size() + 1L, host);
        }
        members.forEach((id, host) -> stage.host(host)
                .startReplica(GroupConfig.founding(group, id, members), new Resolver(host).factory(group)));
        members.values().forEach(host -> await(stage.host(host).ready(group, TIMEOUT)));
        await(stage.host(hosts[0]).transferLeadership(group, 1, TIMEOUT));
    }

    /** Writes to group 1 at a fixed rate. */
    void load(int via, double perSecond) {
        writes.atRate(perSecond, number -> {
            var unused = writes.send(host(via), 1, 10);
        });
    }

    void until(String goal, BooleanSupplier condition, long limitMs) {
        long endMs = stage.nowMs() + limitMs;
        while (!condition.getAsBoolean() && stage.nowMs() < endMs) {
            stage.runFor(10);
        }
        assertThat(condition.getAsBoolean())
                .as(() -> goal + "; problems: "
                        + stage.hosts().values().stream()
                                .map(host -> host.health().problems())
                                .toList())
                .isTrue();
    }

    <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        until("the call ends", future::isDone, 60_000);
        return future.join();
    }

    @Override
    public void close() {
        stage.world().end();
    }

    private final class Resolver implements ReplicaResolver {
        private final String hostId;

        Resolver(String hostId) {
            this.hostId = hostId;
        }

        @Override
        public StateMachineFactory factory(long groupId) {
            return StateMachineFactory.concurrent((group, replica) -> new Counter(hostId, group));
        }

        @Override
        public void deleteState(long groupId, long replicaId) {
            stage.block(hostId, cleanupMs.getOrDefault(groupId, 0L));
        }
    }

    private final class Counter implements ConcurrentStateMachine<Long> {
        private final String hostId;
        private final long groupId;
        private long count;

        Counter(String hostId, long groupId) {
            this.hostId = hostId;
            this.groupId = groupId;
        }

        @Override
        public void update(CommandBatch batch) {
            stage.block(hostId, batchMs.getOrDefault(hostId, 0L) + batch.count() * callMs.getOrDefault(groupId, 0L));
            while (batch.next()) {
                batch.result(++count);
            }
        }

        @Override
        public Object lookup(Object query) {
            stage.block(hostId, callMs.getOrDefault(groupId, 0L));
            return count;
        }

        @Override
        public Long prepareSnapshot() {
            return count;
        }

        @Override
        public void saveSnapshot(Long context, OutputStream out, SnapshotFiles files, StopSignal stop)
                throws IOException {
            new DataOutputStream(out).writeLong(context);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }
}

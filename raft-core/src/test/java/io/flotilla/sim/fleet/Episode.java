package io.flotilla.sim.fleet;

import io.flotilla.NodeHost;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.placement.Placement;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Five fresh hosts with the settings of a seed, for a situation that random operations would hardly ever reach. */
final class Episode implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4", "h5");
    static final int MEMORY_BYTES = 4 << 20;

    final Stage stage;
    final SeededNumbers numbers;
    final EngineConfig engine;
    /** By group: how long each command or lookup takes, in milliseconds. */
    final Map<Long, Long> costMs = new TreeMap<>();

    /** By host: the factory of its state machines. Replace it before the first host opens. */
    Function<String, StateMachineFactory> machines =
            hostId -> StateMachineFactory.concurrent((group, replica) -> new Counter(hostId, group));

    /** Adjusts the settings of each host that opens. */
    Consumer<NodeHostConfig.Builder> settings = config -> {};

    long cleanupMs;
    int cleanups;

    private final Invariant invariant;

    Episode(long seed, Invariant invariant, boolean registry) {
        this(seed, invariant, registry, 0);
    }

    /** @param logBudgetBytes 0 for the default */
    Episode(long seed, Invariant invariant, boolean registry, long logBudgetBytes) {
        this(seed, invariant, registry, logBudgetBytes, InternalLimits.PRODUCTION);
    }

    Episode(long seed, Invariant invariant, boolean registry, long logBudgetBytes, InternalLimits limits) {
        this.invariant = invariant;
        numbers = new SeededNumbers(seed ^ 0xE915_0DE0L);
        engine = EngineConfig.DEFAULT
                .withWorkers((int) numbers.pick(1, 2, 4), (int) numbers.pick(1, 2))
                .withHibernation(numbers.chance(80))
                .withMaxBytesInMemory(MEMORY_BYTES)
                .withLogBudgetBytes(logBudgetBytes);
        Shape shape = Shape.plain()
                .with(Setting.HOSTS, HOSTS.size())
                .with(Setting.TCP, 1)
                .with(Setting.CPU_US, numbers.pick(10, 300))
                .with(Setting.DISK_US, numbers.pick(50, 1000, 5000))
                .with(Setting.NET_US, numbers.pick(50, 500, 2000))
                .with(Setting.UPDATE_US, 1);
        stage = new Stage(shape, seed, engine, limits);
        stage.configure((hostId, config) ->
                settings.accept(config.resolver(new Resolver(hostId)).placement(registry)));
    }

    NodeHost open(String hostId) {
        NodeHost host = stage.start(hostId);
        var failures = host.groups()
                .startAll(group -> group == Placement.METADATA_GROUP ? null : new Resolver(hostId).factory(group));
        require(failures.isEmpty(), () -> hostId + " cannot start " + failures);
        return host;
    }

    /** Bootstraps the groups {@code [low, high)}, and waits until they are ready. */
    void create(long low, long high, String... hostIds) {
        Map<Long, String> members = new TreeMap<>();
        for (String hostId : hostIds) {
            members.put(members.size() + 1L, hostId);
        }
        List<CompletableFuture<?>> ready = new ArrayList<>();
        LongStream.range(low, high)
                .forEach(group -> members.forEach((id, hostId) -> {
                    stage.host(hostId)
                            .startReplica(
                                    GroupConfig.founding(group, id, members), new Resolver(hostId).factory(group));
                    ready.add(stage.host(hostId).ready(group, TIMEOUT));
                }));
        ready.forEach(this::await);
    }

    <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        until(future::isDone, "a call does not end");
        try {
            return future.join();
        } catch (CompletionException e) {
            throw stage.world().violated(invariant, "a call fails with " + e.getCause(), e);
        }
    }

    void until(BooleanSupplier condition, String violation) {
        require(stage.runUntil(condition, 2 * TIMEOUT.toMillis()), () -> violation);
    }

    void after(long ms, Runnable action) {
        stage.world().after(ms * 1_000_000, action);
    }

    void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            throw stage.world().violated(invariant, violation.get());
        }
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
            return machines.apply(hostId);
        }

        @Override
        public void deleteState(long groupId, long replicaId) {
            stage.block(hostId, cleanupMs);
            cleanups++;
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
            stage.block(hostId, batch.count() * costMs.getOrDefault(groupId, 0L));
            while (batch.next()) {
                batch.result(++count);
            }
        }

        @Override
        public Object lookup(Object query) {
            stage.block(hostId, costMs.getOrDefault(groupId, 0L));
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

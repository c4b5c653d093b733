package io.flotilla.sim.fleet.episode;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Five fresh hosts with the settings of a seed, for a situation that random operations would hardly ever reach. */
final class Episode extends CounterHosts {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4", "h5");
    static final int MEMORY_BYTES = 4 << 20;

    final SeededNumbers numbers;
    final EngineConfig engine;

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
        this(draw(seed, logBudgetBytes, limits, true), invariant, registry);
    }

    /** An episode in which {@link Stage#setLoss} drops single frames. The others ignore that call, as TCP would. */
    static Episode withLossyLinks(long seed, Invariant invariant, InternalLimits limits) {
        return new Episode(draw(seed, 0, limits, false), invariant, false);
    }

    private Episode(Drawn drawn, Invariant invariant, boolean registry) {
        super(drawn.stage, registry, 2 * TIMEOUT.toMillis());
        this.numbers = drawn.numbers;
        this.engine = drawn.engine;
        this.invariant = invariant;
    }

    private record Drawn(SeededNumbers numbers, EngineConfig engine, Stage stage) {}

    private static Drawn draw(long seed, long logBudgetBytes, InternalLimits limits, boolean isTcp) {
        SeededNumbers numbers = new SeededNumbers(seed ^ 0xE915_0DE0L);
        EngineConfig engine = EngineConfig.DEFAULT
                .withWorkers((int) numbers.pick(1, 2, 4), (int) numbers.pick(1, 2))
                .withHibernation(numbers.chance(80))
                .withMaxBytesInMemory(MEMORY_BYTES)
                .withLogBudgetBytes(logBudgetBytes);
        Shape shape = Shape.plain()
                .with(Setting.HOSTS, HOSTS.size())
                .with(Setting.TCP, isTcp ? 1 : 0)
                .with(Setting.CPU_US, numbers.pick(10, 300))
                .with(Setting.DISK_US, numbers.pick(50, 1000, 5000))
                .with(Setting.NET_US, numbers.pick(50, 500, 2000))
                .with(Setting.UPDATE_US, 1);
        return new Drawn(numbers, engine, new Stage(Scenario.withDeferralOf(seed, shape), seed, engine, limits));
    }

    /** Bootstraps the groups {@code [low, high)}, and waits until they are ready. */
    void create(long low, long high, String... hostIds) {
        List<CompletableFuture<?>> ready = new ArrayList<>();
        LongStream.range(low, high).forEach(group -> {
            Runnable start = () -> bootstrap(group, List.of(hostIds), host -> ready.add(host.ready(group, TIMEOUT)));
            if (hostIds.length == 1 && group == low) {
                bootstrapAlone(hostIds[0], group, start);
            } else {
                start.run();
            }
        });
        ready.forEach(this::await);
    }

    @Override
    public <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        try {
            return super.await(future);
        } catch (CompletionException e) {
            throw stage.world().violated(invariant, "a call fails with " + e.getCause() + describeHosts(), e);
        }
    }

    void until(BooleanSupplier condition, String violation) {
        require(stage.runUntil(condition, 2 * TIMEOUT.toMillis()), () -> violation);
    }

    void after(long ms, Runnable action) {
        stage.world().after(ms * 1_000_000, action);
    }

    @Override
    public void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            throw stage.world().violated(invariant, violation.get());
        }
    }

    @Override
    protected void onDeleteState(String hostId, long groupId) {
        stage.block(hostId, cleanupMs);
        cleanups++;
    }
}

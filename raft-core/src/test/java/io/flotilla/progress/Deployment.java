package io.flotilla.progress;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Stage;
import io.flotilla.spi.LogDb;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Four simulated hosts with finite resources. Each group is a counter on h1, h2 and h3, and is led by h1 at first. */
final class Deployment extends CounterHosts {
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** No delays other than those that a scenario adds, and the real transport's timeout. */
    static final Shape FAST = Shape.plain()
            .with(Setting.HOSTS, 4)
            .with(Setting.CPU_US, 0)
            .with(Setting.DISK_US, 1)
            .with(Setting.NET_US, 1)
            .with(Setting.CONNECTION_TIMEOUT_MS, 10_000);

    private static final List<String> MEMBERS = List.of("h1", "h2", "h3");
    private static final long POLL_MS = 20;

    final Writes writes;

    private final int groups;
    private final Supplier<HostCounter> counters;
    private final Map<String, HostCounter> disks = new TreeMap<>();
    private final Map<String, LogDb> stores = new TreeMap<>();
    private final Quiet quiet = new Quiet();
    private List<Integer> receivers = List.of();
    private long startMs;
    private long startTerms;
    private long startBytes;
    private long peakLogBytes;

    Deployment(Shape shape, int groups) {
        this(shape, groups, EngineConfig.DEFAULT);
    }

    Deployment(Shape shape, int groups, EngineConfig engine) {
        this(shape, groups, engine, InternalLimits.PRODUCTION, () -> new HostCounter(StateMachineKind.IN_MEMORY, 0));
    }

    Deployment(Shape shape, int groups, EngineConfig engine, InternalLimits limits, Supplier<HostCounter> counters) {
        super(new Stage(shape, 1, engine, limits), false, TIMEOUT.toMillis());
        this.writes = new Writes(stage);
        this.groups = groups;
        this.counters = counters;
        stage.wrapStores((host, factory) -> directory -> {
            LogDb store = factory.open(directory);
            stores.put(host, store);
            return store;
        });
        IntStream.rangeClosed(1, 4).forEach(this::start);
        groupIds().forEach(group -> bootstrap(group, MEMBERS, host -> {}));
        stage.runFor(5_000);
        groupIds()
                .mapToObj(group -> host(1).transferLeadership(group, 1, TIMEOUT))
                .toList()
                .forEach(this::await);
        stage.runFor(2_000);
    }

    @Override
    protected StateMachineFactory factoryOf(String host, long group) {
        return disks.computeIfAbsent(host + "/" + group, unused -> counters.get())
                .factory();
    }

    /** The snapshots that the state machines of a host have restored. */
    long restores(int number) {
        return groupIds()
                .map(group -> Objects.requireNonNull(disks.get("h" + number + "/" + group))
                        .recoveries())
                .sum();
    }

    /** The largest log of any host that {@link #runUntil} has seen. */
    long peakLogBytes() {
        return peakLogBytes;
    }

    LongStream groupIds() {
        return LongStream.rangeClosed(1, groups);
    }

    /** Closes a host gracefully. */
    void stop(int number) {
        host(number).close();
        stage.crash("h" + number);
    }

    /** Writes to all groups in turn through one host, at a fixed rate. */
    void load(int via, double perSecond, int bytes) {
        writes.atRate(perSecond, number -> {
            var unused = writes.send(host(via), 1 + number % groups, bytes);
        });
    }

    /** Writes to all groups in turn through h1, all at once. */
    CompletableFuture<?> burst(int commands, int bytes) {
        return CompletableFuture.allOf(IntStream.range(0, commands)
                .mapToObj(number -> writes.send(host(1), 1 + number % groups, bytes))
                .toArray(CompletableFuture[]::new));
    }

    /** The committed entries of all groups that a host has yet to apply. */
    long lag(int number) {
        return groupIds()
                .map(group -> highest(group, GroupInfo::commitIndex)
                        - host(number).info(group).appliedIndex())
                .sum();
    }

    /** The entries of all groups that a host has yet to receive. */
    long missing(int number) {
        return groupIds()
                .map(group -> highest(group, GroupInfo::lastIndex)
                        - host(number).info(group).lastIndex())
                .sum();
    }

    private long highest(long group, ToLongFunction<GroupInfo> value) {
        Map<String, NodeHost> running = stage.hosts();
        return MEMBERS.stream()
                .filter(running::containsKey)
                .map(host -> stage.host(host).info(group))
                .mapToLong(value)
                .max()
                .orElseThrow();
    }

    /** Runs until the condition holds; false if it does not within that time. */
    boolean runUntil(BooleanSupplier condition, long limitMs) {
        long untilMs = stage.nowMs() + limitMs;
        while (!condition.getAsBoolean() && stage.nowMs() < untilMs) {
            stage.runFor(POLL_MS);
            for (String host : stage.hosts().keySet()) {
                peakLogBytes = Math.max(
                        peakLogBytes,
                        Objects.requireNonNull(stores.get(host)).info().liveBytes());
            }
        }
        return condition.getAsBoolean();
    }

    /** Starts the measurement, of the links into these hosts. */
    void measure(Integer... into) {
        receivers = List.of(into);
        startMs = stage.nowMs();
        startTerms = terms();
        startBytes = receivedBytes();
        writes.resetFigures();
    }

    /** Ends the measurement and the load, and asserts that no write was lost or applied twice. */
    Figures finish(boolean finished, long idealMs, long neededBytes) {
        long timeMs = stage.nowMs() - startMs;
        long sentBytes = receivedBytes() - startBytes;
        long gapMs = writes.longestGapMs();
        writes.stop();
        Figures figures = new Figures(
                finished,
                timeMs,
                idealMs,
                sentBytes,
                neededBytes,
                terms() - startTerms,
                writes.failed(),
                gapMs,
                peakLogBytes);
        var counts = groupIds()
                .mapToObj(group -> host(2).read(group, "count", TIMEOUT))
                .toList();
        groupIds()
                .forEach(group -> writes.assertExplains(
                        group, (Long) Objects.requireNonNull(await(counts.get((int) group - 1)))));
        return figures;
    }

    private long terms() {
        return groupIds()
                .map(group -> highest(group, info -> info.leader().term()))
                .sum();
    }

    private long receivedBytes() {
        long bytes = 0;
        for (int to : receivers) {
            for (SimHost from : stage.world().hosts()) {
                bytes += stage.world().network().link(from.number(), to).carriedBytes();
            }
        }
        return bytes;
    }

    @Override
    public void close() {
        super.close();
        quiet.close();
    }
}

package io.flotilla.example.benchmark;

import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/**
 * Compares writes during snapshots with the same writes without them.
 *
 * <p>Groups {@code [0, n)} never take snapshots, and {@code [n, 2n)} take them repeatedly. Groups {@code [2n, 2n + m)}
 * have on-disk state machines. The last two groups have a large state. The phases are:
 *
 * <ol>
 *   <li>Write to the on-disk groups, first alone and then while a large snapshot streams to a fourth host.
 *   <li>Measure memory while the other large snapshot streams, without any load.
 *   <li>Write to the two kinds of small groups alternately.
 * </ol>
 *
 * <p>The first phase uses on-disk state machines because their logs are compacted. An uncompacted log has a growing
 * index on the heap, and its garbage collection would distort the result.
 */
final class SnapshotRun {
    /** The extra host joins the groups that have a large state. */
    static final int HOSTS = Target.REPLICAS + 1;

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final long LEADERS_MS = 120_000;
    /** The ramp-up before a measurement, unless the warm-up is shorter. */
    private static final long SETTLE_MS = 1000;

    private static final long STOP_MS = 15_000;
    private static final int POLL_MS = 5;
    private static final long QUIET_PERIOD_MS = 300;
    private static final double P99 = 99;

    /** The activity during which writes are measured. */
    @FunctionalInterface
    private interface Event {
        void run() throws InterruptedException;
    }

    /** The write measurements under one condition, over one or more intervals. */
    private static final class Writes {
        private final Histogram latencies = Latencies.emptyHistogram();
        private long cpuNanos;
    }

    private final SnapshotOptions options;
    private final Cluster cluster;
    private final JsonLine line;
    private final StateMachineFactory large = StateMachineFactory.concurrent((group, replica) -> new LargeMachine());
    private final long stateBytes;
    private long errors;
    private int stuck;

    /** @param cluster of {@link #HOSTS} hosts without groups */
    SnapshotRun(SnapshotOptions options, Cluster cluster, JsonLine line) {
        this.options = options;
        this.cluster = cluster;
        this.line = line;
        this.stateBytes = (long) options.stateMb << 20;
    }

    /** Adds the results to the line. Blocks. Returns whether every write completed. */
    boolean run() throws InterruptedException {
        int groups = options.groups;
        line.put("state_mb", options.stateMb)
                .put("others", options.others)
                .put("groups", groups)
                .put("snapshot_after", options.snapshotAfter)
                .put("payload", options.payloadBytes)
                .put("window", options.window);
        cluster.startGroups(0, groups, SnapshotRun::withoutSnapshots, cluster.inMemory());
        cluster.startGroups(
                groups,
                groups,
                group -> group.withSnapshotAfter(options.snapshotAfter, Long.MAX_VALUE),
                cluster.inMemory());
        int others = 2 * groups;
        cluster.startGroups(others, options.others, UnaryOperator.identity(), cluster.onDisk(options.directory));
        int firstLarge = others + options.others;
        cluster.startGroups(firstLarge, 2, SnapshotRun::withoutSnapshots, large);
        int all = firstLarge + 2;
        if (!Leaders.await(cluster, all, LEADERS_MS) || Leaders.spread(cluster, all, LEADERS_MS) > 0) {
            line.put("failed", "not every group has its leader");
            return false;
        }
        Event warmup = () -> Thread.sleep(warmupMs());
        measure(new Writes(), groups, groups, warmup);
        measure(new Writes(), 0, groups, warmup);
        measure(new Writes(), others, options.others, warmup);
        measureStream(others, firstLarge);
        measureMemory(firstLarge + 1);
        measureSmall();
        line.put("errors", errors).put("stuck", stuck);
        return stuck == 0;
    }

    private static GroupConfig withoutSnapshots(GroupConfig group) {
        return group.withSnapshotAfter(Long.MAX_VALUE, Long.MAX_VALUE);
    }

    private void measureStream(int others, int group) throws InterruptedException {
        prepare(group);
        Writes without = new Writes();
        measure(without, others, options.others, this::measuredSeconds);
        Writes with = new Writes();
        long[] tookNs = new long[1];
        measure(with, others, options.others, () -> {
            long startNs = System.nanoTime();
            join(group);
            tookNs[0] = System.nanoTime() - startNs;
        });
        line.put("stream_s", tookNs[0] / 1e9);
        putRatio("stream", without, with);
    }

    private void measureMemory(int group) throws InterruptedException {
        prepare(group);
        try (MemoryPeak peak = MemoryPeak.begin()) {
            join(group);
            peak.end();
            line.put("stream_heap_mb", peak.heapMb()).put("stream_outside_heap_mb", peak.offHeapMb());
        }
    }

    private void measureSmall() throws InterruptedException {
        int groups = options.groups;
        Writes without = new Writes();
        Writes with = new Writes();
        long[] made = new long[1];
        for (int turn = 0; turn < options.turns; turn++) {
            awaitNoSnapshots();
            measure(without, 0, groups, this::measuredSeconds);
            measure(with, groups, groups, () -> {
                long before = snapshots();
                measuredSeconds();
                made[0] += snapshots() - before;
            });
        }
        long compacted = IntStream.range(groups, 2 * groups)
                .filter(group -> cluster.host(0).info(Cluster.groupId(group)).firstIndex() > 1)
                .count();
        line.put("small_compacted", compacted);
        line.put("small_snapshots_per_s", (double) made[0] / options.turns / options.seconds);
        putRatio("small", without, with);
    }

    private void putRatio(String name, Writes without, Writes with) {
        long usualUs = Math.max(1, without.latencies.getValueAtPercentile(50));
        double p99Without = putWrites(name, "_without", without, usualUs);
        double p99With = putWrites(name, "", with, usualUs);
        line.put(
                        name + "_p99_ratio",
                        (double) with.latencies.getValueAtPercentile(P99) / without.latencies.getValueAtPercentile(P99))
                .put(name + "_steady_p99_ratio", p99With / p99Without);
    }

    /**
     * @param usualUs the request interval of an equivalent open-loop client
     * @return the p99 corrected for coordinated omission, because a closed loop sends few requests during a stall
     */
    private double putWrites(String name, String circumstance, Writes writes, long usualUs) {
        Histogram latencies = writes.latencies;
        double steadyP99 =
                latencies.copyCorrectedForCoordinatedOmission(usualUs).getValueAtPercentile(P99);
        line.put(name + "_ops" + circumstance, latencies.getTotalCount())
                .put(name + "_cpu_us_per_op" + circumstance, writes.cpuNanos / 1e3 / latencies.getTotalCount())
                .put(name + "_p50_us" + circumstance, latencies.getValueAtPercentile(50))
                .put(name + "_p99_us" + circumstance, latencies.getValueAtPercentile(P99))
                .put(name + "_steady_p99_us" + circumstance, steadyP99)
                .put(name + "_max_us" + circumstance, latencies.getMaxValue());
        return steadyP99;
    }

    /** Measures writes to the groups {@code [first, first + count)} during an event. */
    private void measure(Writes writes, int first, int count, Event event) throws InterruptedException {
        try (Load load = new Load(new GroupRange(cluster, first), count, options.payloadBytes, false)) {
            load.rampUp(options.window, Math.min(SETTLE_MS, warmupMs()));
            Meter before = Meter.read(options.directory);
            load.setMeasuring(true);
            event.run();
            load.setMeasuring(false);
            writes.cpuNanos += Meter.read(options.directory).cpuNanos() - before.cpuNanos();
            stuck += load.stop(STOP_MS);
            errors += load.errors();
            writes.latencies.add(load.latencies());
        }
    }

    private long warmupMs() {
        return TimeUnit.SECONDS.toMillis(options.warmupSeconds);
    }

    private void measuredSeconds() throws InterruptedException {
        Thread.sleep(TimeUnit.SECONDS.toMillis(options.seconds));
    }

    /** Gives a group its large state and compacts its log, so that a new member needs the snapshot. */
    private void prepare(int group) throws InterruptedException {
        long id = Cluster.groupId(group);
        NodeHost leader = cluster.host(cluster.leader(group));
        leader.propose(id, LargeMachine.command(stateBytes), TIMEOUT).join();
        leader.snapshot(id, TIMEOUT).join();
        while (leader.info(id).firstIndex() == 1) {
            Thread.sleep(POLL_MS);
        }
    }

    /** Adds the last host to a group. Blocks until it has the state. */
    private void join(int group) {
        long id = Cluster.groupId(group);
        NodeHost joining = cluster.host(HOSTS - 1);
        joining.startReplica(GroupConfig.joining(id), large);
        cluster.host(0)
                .addMember(id, Cluster.hostId(HOSTS - 1), joining.localAddress(), TIMEOUT)
                .join();
        joining.ready(id, TIMEOUT).join();
        if (!Long.valueOf(stateBytes).equals(joining.read(id, "length", TIMEOUT).join())) {
            throw new IllegalStateException("the new member lacks the state: " + joining.info(id));
        }
    }

    /** Waits until no host is taking snapshots. */
    private void awaitNoSnapshots() throws InterruptedException {
        long before = -1;
        for (long now = snapshots(); now != before; now = snapshots()) {
            before = now;
            Thread.sleep(QUIET_PERIOD_MS);
        }
    }

    private long snapshots() {
        return IntStream.range(0, HOSTS)
                .mapToLong(host -> cluster.host(host).info().counters().getOrDefault("snapshots", 0L))
                .sum();
    }
}

package io.flotilla.example.benchmark;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.spi.Transport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Takes many busy groups through overload and through the loss of a host, at default settings. The peak is the
 * throughput of a closed loop with one write per group. Prints one JSON line.
 */
@Command(name = "benchmark.sh overload", sortOptions = false, showDefaultValues = true)
public final class OverloadBench {
    private static final int PAYLOAD_BYTES = 16;
    private static final int OVERLOAD_FACTOR = 3;
    /** The normal load is the peak throughput divided by this number. */
    private static final int NORMAL_DIVISOR = 4;

    private static final double RECOVERED = 0.7;
    private static final long STEP_MS = 1_000;
    private static final long TIMEOUT_MS = 120_000;
    private static final double MIB = 1 << 20;
    private static final int KILLED = 2;

    @Option(names = "--groups", description = "Busy groups.")
    private int groups = 10_000;

    @Option(names = "--warmup", description = "Seconds of load before the measurement.")
    private int warmupSeconds = 20;

    @Option(names = "--seconds", description = "Seconds of each measurement.")
    private int seconds = 10;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private final JsonLine line = new JsonLine();
    private final List<Transport> transports = new ArrayList<>();
    private final Wiring wiring = Wiring.real().collectingTransports(transports);
    private final EngineConfig engine = EngineConfig.forThisMachine();

    private OverloadBench() {}

    private OverloadBench validated() {
        Flags.requireWithin("--groups", groups, 1, 1_000_000);
        Flags.requireWithin("--warmup", warmupSeconds, 0, 3600);
        Flags.requireWithin("--seconds", seconds, 1, 3600);
        return this;
    }

    /** Exits with 0 on success, 1 if the cluster does not recover, and 2 for bad arguments. */
    public static void main(String[] arguments) throws InterruptedException {
        OverloadBench bench = Flags.parseOrExit(
                OverloadBench.class,
                all -> Flags.parse(new OverloadBench(), all).validated(),
                arguments);
        System.exit(bench.run() ? 0 : 1);
    }

    private boolean run() throws InterruptedException {
        Directories.makeEmpty(directory);
        Benchmark.putEnvironment(line.put("workload", "overload").put("groups", groups));
        try (Cluster cluster = Cluster.open(directory, Target.REPLICAS, engine, wiring)) {
            cluster.startGroups(0, groups, UnaryOperator.identity(), cluster.inMemory());
            require(Leaders.await(cluster, groups, TIMEOUT_MS), "not every group has a leader");
            Leaders.spread(cluster, groups, TIMEOUT_MS);
            long elections = elections(cluster);
            long peak = measurePeak(cluster);
            measureOverload(cluster, peak);
            line.put("elections_under_load", elections(cluster) - elections);
            killAndRestart(cluster);
            return true;
        } catch (RuntimeException e) {
            line.put("failed", e.toString());
            return false;
        } finally {
            System.out.println(line);
            Directories.remove(directory);
        }
    }

    private long measurePeak(Cluster cluster) throws InterruptedException {
        try (Load load = new Load(cluster, groups, PAYLOAD_BYTES, false)) {
            load.rampUp(1, 0);
            Thread.sleep(SECONDS.toMillis(warmupSeconds));
            long peak = throughput(load, SECONDS.toMillis(seconds));
            load.stop(TIMEOUT_MS);
            line.put("peak_ops_per_s", peak).put("peak_errors", load.errors());
            return peak;
        }
    }

    private void measureOverload(Cluster cluster, long peak) throws InterruptedException {
        OpenLoad load = new OpenLoad(cluster, new GroupPicker(groups, false), PAYLOAD_BYTES, false);
        long normalRate = Math.max(1, peak / NORMAL_DIVISOR);
        load.run(normalRate, SECONDS.toMillis(seconds) / 2);
        Histogram normal = load.run(normalRate, SECONDS.toMillis(seconds) / 2).latencies();
        line.put("normal_p50_us", normal.getValueAtPercentile(50))
                .put("normal_p99_us", normal.getValueAtPercentile(99))
                .put("normal_heap_mb", Meter.heapAfterCollections(1) / MIB);
        OpenLoad.Interval ramp = load.run(OVERLOAD_FACTOR * peak, SECONDS.toMillis(seconds) / 2);
        OpenLoad.Interval high = load.run(OVERLOAD_FACTOR * peak, SECONDS.toMillis(seconds));
        line.put("overload_ops_per_s", high.opsPerSecond())
                .put("overload_ratio", high.opsPerSecond() / peak)
                .put("overload_p99_us", high.latencies().getValueAtPercentile(99))
                .put("overload_busy", ramp.busy() + high.busy())
                .put("overload_heap_mb", Meter.heapAfterCollections(1) / MIB);
        long errors = ramp.errors() + high.errors();
        long droppedNs = System.nanoTime();
        OpenLoad.Interval step;
        do {
            require(millisSince(droppedNs) < TIMEOUT_MS, "the latency has not recovered");
            step = load.run(normalRate, STEP_MS);
            errors += step.errors();
        } while (step.latencies().getValueAtPercentile(99) > 2 * normal.getValueAtPercentile(99));
        line.put("latency_normal_after_ms", millisSince(droppedNs))
                .put("overload_errors", errors + load.finish(step, TIMEOUT_MS).errors() - step.errors());
    }

    /** Closing the sockets first makes the host look killed to its peers. */
    private void killAndRestart(Cluster cluster) throws InterruptedException {
        try (Load load = new Load(cluster, groups, PAYLOAD_BYTES, false)) {
            load.rampUp(1, 0);
            Thread.sleep(SECONDS.toMillis(seconds) / 4);
            long before = throughput(load, SECONDS.toMillis(seconds) / 2);
            long killedNs = System.nanoTime();
            transports.get(KILLED).close();
            cluster.host(KILLED).close();
            while (IntStream.range(0, groups).map(cluster::leader).anyMatch(leader -> leader < 0 || leader == KILLED)) {
                require(millisSince(killedNs) < TIMEOUT_MS, "not every group has a new leader");
                Thread.sleep(STEP_MS / 10);
            }
            line.put("before_kill_ops_per_s", before).put("failover_leaders_ms", millisSince(killedNs));
            line.put("two_hosts_ratio", (double) throughput(load, SECONDS.toMillis(seconds) / 2) / before);

            long restartedNs = System.nanoTime();
            long electionsBefore = elections(cluster, 0) + elections(cluster, 1);
            cluster.reopen(KILLED, directory, engine, wiring);
            awaitCatchUp(cluster, restartedNs);
            line.put("caught_up_ms", millisSince(restartedNs));
            while (throughput(load, STEP_MS) < RECOVERED * before) {
                require(millisSince(restartedNs) < TIMEOUT_MS, "the throughput has not recovered");
            }
            line.put("recovered_ms", millisSince(restartedNs))
                    .put("after_restart_ratio", (double) throughput(load, SECONDS.toMillis(seconds) / 2) / before)
                    .put("elections_after_restart", elections(cluster, 0) + elections(cluster, 1) - electionsBefore);
            require(load.stop(TIMEOUT_MS) == 0, "some writes were never answered");
        }
    }

    /** Waits until each restarted replica has applied what its group had applied a moment ago. */
    private void awaitCatchUp(Cluster cluster, long sinceNs) throws InterruptedException {
        long[] applied = IntStream.range(0, groups)
                .mapToLong(group -> cluster.applied(group, 0))
                .toArray();
        for (int group = 0; group < groups; group++) {
            while (cluster.applied(group, KILLED) < applied[group]) {
                require(millisSince(sinceNs) < TIMEOUT_MS, "the restarted host has not caught up");
                Thread.sleep(STEP_MS / 10);
            }
        }
    }

    private static long throughput(Load load, long durationMs) throws InterruptedException {
        long beginNs = System.nanoTime();
        load.setMeasuring(true);
        Thread.sleep(durationMs);
        load.setMeasuring(false);
        return 1000 * load.latencies().getTotalCount() / millisSince(beginNs);
    }

    private static long elections(Cluster cluster) {
        return cluster.counters().getOrDefault("campaigns", 0L);
    }

    private static long elections(Cluster cluster, int host) {
        return cluster.host(host).info().counters().getOrDefault("campaigns", 0L);
    }

    private static void require(boolean holds, String failure) {
        if (!holds) {
            throw new IllegalStateException(failure);
        }
    }

    private static long millisSince(long beginNs) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNs);
    }
}

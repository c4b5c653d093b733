package io.flotilla.example.benchmark;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.spi.Transport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the life cycle of a large number of idle groups on three hosts: start, sleep, first write, restart, and the
 * loss of a host. Prints one JSON line.
 */
@Command(name = "benchmark.sh scale", sortOptions = false, showDefaultValues = true)
public final class ScaleBench {
    /** The number of groups that receive writes. They come first, and the rest are idle. */
    private static final int BUSY = 48;

    private static final int WINDOW = 256;
    private static final int PAIRS = 4;
    private static final int SAMPLES = 200;
    private static final long TIMEOUT_MS = 180_000;
    private static final byte[] PAYLOAD = new byte[16];

    @Option(names = "--groups", description = "Idle groups.")
    private int idleGroups = 100_000;

    @Option(names = "--seconds", description = "Seconds of each measurement.")
    private int seconds = 5;

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private final JsonLine line = new JsonLine();
    private final List<Transport> transports = new ArrayList<>();

    private ScaleBench() {}

    private ScaleBench validated() {
        Flags.requireWithin("--groups", idleGroups, 1_000, 1_000_000);
        Flags.requireWithin("--seconds", seconds, 1, 3600);
        return this;
    }

    private int total() {
        return BUSY + idleGroups;
    }

    /** Exits with 0 on success, 1 if a step fails, and 2 for bad arguments. */
    public static void main(String[] arguments) throws InterruptedException {
        ScaleBench bench = Flags.parseOrExit(
                ScaleBench.class, all -> Flags.parse(new ScaleBench(), all).validated(), arguments);
        System.exit(bench.run() ? 0 : 1);
    }

    private boolean run() throws InterruptedException {
        Directories.makeEmpty(directory);
        Benchmark.putEnvironment(line.put("workload", "scale").put("idle_groups", idleGroups));
        try {
            firstStart();
            restartAndFail();
            return true;
        } catch (RuntimeException e) {
            line.put("failed", e.toString());
            return false;
        } finally {
            System.out.println(line);
            Directories.remove(directory);
        }
    }

    private Cluster open() {
        transports.clear();
        return Cluster.open(
                directory,
                Target.REPLICAS,
                EngineConfig.forThisMachine(),
                Wiring.real().collectingTransports(transports));
    }

    private void firstStart() throws InterruptedException {
        try (Cluster cluster = open()) {
            line.put("first_leaders_ms", start(cluster, total()));
            awaitAsleep(cluster, total());
            line.put("heap_kb_per_replica", Meter.heapAfterCollection() / 1024.0 / total() / Target.REPLICAS);
            compareThroughput(cluster);
            line.put("asleep_write_p50_us", medianWriteUs(cluster));
            line.put("awake_write_p50_us", medianWriteUs(cluster));
            line.put("idle_cpu_pct_of_one_core", idleCpuPercent(cluster, total(), directory, seconds));
        }
    }

    /** Waits until all groups sleep, then measures the process's CPU use in percent of one core. */
    static double idleCpuPercent(Cluster cluster, int groups, Path directory, int seconds) throws InterruptedException {
        awaitAsleep(cluster, groups);
        Meter before = Meter.read(directory);
        Thread.sleep(SECONDS.toMillis(seconds));
        Meter after = Meter.read(directory);
        return 100.0 * (after.cpuNanos() - before.cpuNanos()) / (after.nanos() - before.nanos());
    }

    private void restartAndFail() throws InterruptedException {
        long beginNs = System.nanoTime();
        try (Cluster cluster = open()) {
            start(cluster, total());
            line.put("restart_leaders_ms", millisSince(beginNs));
            awaitAsleep(cluster, total());
            failOver(cluster);
        }
    }

    /** Closes the third host's sockets and event loop without a drain, which to its peers looks like a kill. */
    private void failOver(Cluster cluster) throws InterruptedException {
        NodeHost survivor = cluster.host(0);
        List<LeaderInfo> before = IntStream.range(0, total())
                .mapToObj(group -> survivor.leader(Cluster.groupId(group)))
                .toList();
        int[] orphaned = IntStream.range(BUSY, total())
                .filter(group -> cluster.leader(group) == 2)
                .toArray();
        long killedNs = System.nanoTime();
        transports.get(2).close();
        Thread.sleep(100); // a write that is sent into the dying connection would have an unknown outcome
        IntStream.range(0, SAMPLES)
                .mapToObj(i -> cluster.propose(orphaned[i * orphaned.length / SAMPLES], 0, PAYLOAD))
                .toList()
                .forEach(CompletableFuture::join);
        line.put("groups_of_killed_host", orphaned.length).put("waiting_writes_done_ms", millisSince(killedNs));
        await(() -> Arrays.stream(orphaned).map(cluster::leader).allMatch(leader -> leader == 0 || leader == 1));
        line.put("failover_leaders_ms", millisSince(killedNs));
        awaitAsleep(cluster, total());
        line.put(
                "elections_in_other_groups",
                before.stream()
                        .filter(leader -> leader.replicaId() != 3 && !leader.equals(survivor.leader(leader.groupId())))
                        .count());
    }

    /** Starts {@code count} groups, and returns the milliseconds until all have a leader. */
    private static long start(Cluster cluster, int count) throws InterruptedException {
        long beginNs = System.nanoTime();
        cluster.startGroups(0, count, UnaryOperator.identity(), cluster.inMemory());
        if (!Leaders.await(cluster, count, TIMEOUT_MS)) {
            throw new IllegalStateException("not every group has a leader");
        }
        return millisSince(beginNs);
    }

    /**
     * Alternates the load between {@code cluster} and three other hosts that have only the busy groups. Two
     * measurements in sequence would not be comparable, because the machine's speed drifts and a new log store needs no
     * compaction.
     */
    private void compareThroughput(Cluster cluster) throws InterruptedException {
        try (Cluster control = Cluster.open(
                directory.resolve("control"), Target.REPLICAS, EngineConfig.forThisMachine(), Wiring.real())) {
            start(control, BUSY);
            Leaders.spread(control, BUSY, TIMEOUT_MS);
            Leaders.spread(cluster, BUSY, TIMEOUT_MS);
            throughput(control, 4 * SECONDS.toMillis(seconds)); // warms up the JIT compiler and the log stores
            throughput(cluster, 4 * SECONDS.toMillis(seconds));
            long alone = 0;
            long beside = 0;
            for (int pair = 0; pair < PAIRS; pair++) {
                alone += throughput(control, SECONDS.toMillis(seconds));
                beside += throughput(cluster, SECONDS.toMillis(seconds));
            }
            line.put("writes_per_s_alone", alone / PAIRS).put("writes_per_s_beside_idle", beside / PAIRS);
        }
    }

    private static long throughput(Cluster cluster, long durationMs) throws InterruptedException {
        try (Load load = new Load(cluster, BUSY, PAYLOAD.length, false)) {
            load.rampUp(WINDOW, 0);
            long beginNs = System.nanoTime();
            load.setMeasuring(true);
            Thread.sleep(durationMs);
            load.setMeasuring(false);
            long tookMs = millisSince(beginNs);
            load.stop(TIMEOUT_MS);
            return 1000
                    * IntStream.range(0, BUSY)
                            .mapToLong(group -> load.group(group).measured())
                            .sum()
                    / tookMs;
        }
    }

    /** Writes once to each of the last groups, one after another. */
    private long medianWriteUs(Cluster cluster) {
        return IntStream.range(total() - SAMPLES, total())
                .mapToLong(group -> {
                    long beginNs = System.nanoTime();
                    cluster.propose(group, cluster.leader(group), PAYLOAD).join();
                    return TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - beginNs);
                })
                .sorted()
                .toArray()[SAMPLES / 2];
    }

    private static void awaitAsleep(Cluster cluster, int groups) throws InterruptedException {
        await(() -> cluster.host(0).info().counters().getOrDefault("replicas_asleep", 0L) == groups);
    }

    static void await(BooleanSupplier condition) throws InterruptedException {
        long beginNs = System.nanoTime();
        do {
            if (millisSince(beginNs) > TIMEOUT_MS) {
                throw new IllegalStateException("the groups did not settle within " + TIMEOUT_MS + " ms");
            }
            Thread.sleep(1_000);
        } while (!condition.getAsBoolean());
    }

    private static long millisSince(long beginNs) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNs);
    }
}

package io.flotilla.example.benchmark;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.spi.Transport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Keeps one write outstanding in each of many groups, at default settings. One host is down for the second third of the
 * run. Prints one JSON line per interval.
 */
@Command(name = "benchmark.sh soak", sortOptions = false, showDefaultValues = true)
public final class SoakBench {
    private static final int PAYLOAD_BYTES = 16;
    private static final int INTERVALS_PER_THIRD = 20;
    private static final int INTERVALS = 3 * INTERVALS_PER_THIRD;
    private static final long TIMEOUT_MS = 120_000;
    private static final double MIB = 1 << 20;
    private static final int KILLED = 2;

    @Option(names = "--groups", description = "Busy groups.")
    private int groups = 2_000;

    @Option(names = "--seconds", description = "Seconds of load.")
    private int seconds = 900;

    @Option(names = "--chart", description = "SVG file to write.")
    private Path chart = Path.of("examples/target/soak.svg").toAbsolutePath();

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = Path.of("examples/target/benchmark").toAbsolutePath();

    private final List<Transport> transports = new ArrayList<>();
    private final Wiring wiring = Wiring.real().collectingTransports(transports);
    private final EngineConfig engine = EngineConfig.forThisMachine();
    private final List<SoakChart.Sample> samples = new ArrayList<>();

    private SoakBench() {}

    private SoakBench validated() {
        Flags.requireWithin("--groups", groups, 1, 1_000_000);
        Flags.requireWithin("--seconds", seconds, 6, 86_400);
        return this;
    }

    /** Exits with 0 on success, 1 if the run fails or the replicas differ at its end, and 2 for bad arguments. */
    public static void main(String[] arguments) throws InterruptedException, IOException {
        SoakBench bench = Flags.parseOrExit(
                SoakBench.class, all -> Flags.parse(new SoakBench(), all).validated(), arguments);
        System.exit(bench.run() ? 0 : 1);
    }

    private boolean run() throws InterruptedException, IOException {
        Directories.makeEmpty(directory);
        try (Cluster cluster = Cluster.open(directory, Target.REPLICAS, engine, wiring)) {
            cluster.startGroups(0, groups, UnaryOperator.identity(), cluster.inMemory());
            if (!Leaders.await(cluster, groups, TIMEOUT_MS)) {
                throw new IllegalStateException("not every group has a leader");
            }
            Leaders.spread(cluster, groups, TIMEOUT_MS);
            boolean agree = runLoad(cluster) && awaitAgreement(cluster);
            JsonLine line =
                    new JsonLine().put("workload", "soak").put("groups", groups).put("replicas_agree", agree);
            Benchmark.putEnvironment(line);
            System.out.println(line);
            Files.writeString(chart, SoakChart.render(samples, seconds));
            return agree;
        } finally {
            Directories.remove(directory);
        }
    }

    /** Returns whether every write was answered. */
    private boolean runLoad(Cluster cluster) throws InterruptedException {
        try (Load load = new Load(cluster, groups, PAYLOAD_BYTES, false)) {
            load.rampUp(1, 0);
            measureThird(cluster, load, () -> {});
            measureThird(cluster, load, () -> {
                // Its peers see a crash. The list must not keep the closed host on the measured heap.
                transports.remove(KILLED).close();
                cluster.host(KILLED).close();
            });
            measureThird(cluster, load, () -> cluster.reopen(KILLED, directory, engine, wiring));
            return load.stop(TIMEOUT_MS) == 0;
        }
    }

    /** The event runs concurrently, so that its effects are measured. */
    private void measureThird(Cluster cluster, Load load, Runnable event) throws InterruptedException {
        CompletableFuture<Void> running = CompletableFuture.runAsync(event);
        for (int i = 0; i < INTERVALS_PER_THIRD; i++) {
            measureInterval(cluster, load);
        }
        running.join();
    }

    private void measureInterval(Cluster cluster, Load load) throws InterruptedException {
        long beginNs = System.nanoTime();
        load.setMeasuring(true);
        Thread.sleep(SECONDS.toMillis(seconds) / INTERVALS);
        double heapMb = Meter.heapAfterCollections(1) / MIB;
        Histogram latencies = load.latencies();
        SoakChart.Sample sample = new SoakChart.Sample(
                latencies.getTotalCount() * 1e9 / (System.nanoTime() - beginNs),
                latencies.getValueAtPercentile(99) / 1e3,
                heapMb,
                cluster.host(0).info().store().fileBytes() / MIB);
        samples.add(sample);
        System.out.println(new JsonLine()
                .put("second", samples.size() * seconds / INTERVALS)
                .put("ops_per_s", sample.opsPerSecond())
                .put("p99_ms", sample.p99Ms())
                .put("heap_mb", sample.heapMb())
                .put("store_mb", sample.storeMb())
                .put("errors_so_far", load.errors()));
    }

    private boolean awaitAgreement(Cluster cluster) throws InterruptedException {
        for (long waitedMs = 0; waitedMs < TIMEOUT_MS; waitedMs += 100) {
            if (IntStream.range(0, groups).allMatch(group -> LoadRun.replicasAgree(cluster, group))) {
                return true;
            }
            Thread.sleep(100);
        }
        return false;
    }
}

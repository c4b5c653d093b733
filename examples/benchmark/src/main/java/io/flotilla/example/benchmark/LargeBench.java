package io.flotilla.example.benchmark;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import io.flotilla.example.infrastructure.Infrastructure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures large commands to one group, and the latency of small writes to another meanwhile. Prints one JSON line. */
@Command(name = "benchmark.sh large", sortOptions = false, showDefaultValues = true)
public final class LargeBench {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final long LARGE_GROUP = Cluster.groupId(0);
    private static final long SMALL_GROUP = Cluster.groupId(1);
    private static final long PAUSE_NS = 5_000_000;

    @Option(names = "--payload", description = "Bytes of a large command.")
    private int payloadBytes = 16 << 20;

    @Option(names = "--callers", description = "Threads that each have one large command in flight.")
    private int callers = 3;

    @Option(names = "--from", description = "The callers' host: 1 leads both groups, 2 and 3 forward.")
    private int from = 1;

    @Option(names = "--warmup", description = "Seconds of load before the measurement.")
    private int warmupSeconds = 10;

    @Option(names = "--seconds", description = "Seconds of measurement, first without and then with large commands.")
    private int seconds = 10;

    @Mixin
    private final Infrastructure infrastructure = new Infrastructure();

    @Option(names = "--dir", description = Flags.DIRECTORY)
    private Path directory = new Options().directory;

    /** The outcomes of the large commands of one phase. */
    private record Counts(AtomicLong succeeded, AtomicLong busy, AtomicLong failed) {
        Counts() {
            this(new AtomicLong(), new AtomicLong(), new AtomicLong());
        }
    }

    private LargeBench() {}

    private LargeBench validated() {
        infrastructure.validate();
        Flags.requireWithin("--payload", payloadBytes, 1, Limits.MAX_LARGE_MESSAGE_BYTES);
        Flags.requireWithin("--callers", callers, 1, 1024);
        Flags.requireWithin("--from", from, 1, Target.REPLICAS);
        Flags.requireWithin("--warmup", warmupSeconds, 0, 3600);
        Flags.requireWithin("--seconds", seconds, 1, 3600);
        return this;
    }

    /** Exits with 2 for bad arguments, and throws if a step fails. */
    public static void main(String[] arguments) throws InterruptedException {
        LargeBench bench = Flags.parseOrExit(
                LargeBench.class, all -> Flags.parse(new LargeBench(), all).validated(), arguments);
        Options options = new Options();
        options.groups = 2;
        options.payloadBytes = bench.payloadBytes;
        options.infrastructure = bench.infrastructure;
        options.directory = bench.directory;
        Directories.makeEmpty(options.directory);
        Wiring wiring = Wiring.real().withFlushMs(bench.infrastructure.flushMs);
        try (Cluster cluster = Cluster.start(options, EngineConfig.forThisMachine(), wiring)) {
            System.out.println(bench.measure(cluster));
        } finally {
            Directories.remove(options.directory);
        }
    }

    private JsonLine measure(Cluster cluster) throws InterruptedException {
        NodeHost leader = cluster.host(0);
        for (long group : List.of(LARGE_GROUP, SMALL_GROUP)) {
            leader.ready(group, TIMEOUT).join();
            leader.transferLeadership(group, 1, TIMEOUT).join();
        }
        byte[] payload = new byte[payloadBytes];
        new Random(1).nextBytes(payload);
        long term = leader.leader(LARGE_GROUP).term();
        run(cluster, payload, callers, warmupSeconds, new Counts());
        Histogram idle = run(cluster, payload, 0, seconds, new Counts());
        Counts counts = new Counts();
        long startNs = System.nanoTime();
        Histogram loaded = run(cluster, payload, callers, seconds, counts);
        double elapsedSeconds = (System.nanoTime() - startNs) / 1e9;

        JsonLine line = new JsonLine()
                .put("workload", "large")
                .put("payload", payloadBytes)
                .put("callers", callers);
        Benchmark.putEnvironment(line.put("from", from));
        return line.put("round_trip_ms", infrastructure.roundTripMs)
                .put("bandwidth_mbit", infrastructure.bandwidthMbit)
                .put("mb_per_s", counts.succeeded.get() * (payloadBytes / 1e6) / elapsedSeconds)
                .put("succeeded", counts.succeeded.get())
                .put("busy", counts.busy.get())
                .put("failed", counts.failed.get())
                .put("elections", leader.leader(LARGE_GROUP).term() - term)
                .put("small_idle_p99_ms", idle.getValueAtPercentile(99) / 1e3)
                .put("small_loaded_p99_ms", loaded.getValueAtPercentile(99) / 1e3);
    }

    /**
     * Starts large commands for this long, and makes small writes until the last has ended. Returns the small writes'
     * latencies.
     */
    private Histogram run(Cluster cluster, byte[] payload, int threadCount, int forSeconds, Counts counts)
            throws InterruptedException {
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(forSeconds);
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < threadCount; i++) {
            threads.add(new Thread(() -> writeLarge(cluster.host(from - 1), payload, endNs, counts), "caller-" + i));
        }
        threads.forEach(Thread::start);
        Latencies latencies = new Latencies();
        while (System.nanoTime() - endNs < 0 || threads.stream().anyMatch(Thread::isAlive)) {
            long startNs = System.nanoTime();
            cluster.host(0).propose(SMALL_GROUP, new byte[16], TIMEOUT).join();
            latencies.record(System.nanoTime() - startNs);
            TimeUnit.NANOSECONDS.sleep(PAUSE_NS);
        }
        return latencies.take();
    }

    private static void writeLarge(NodeHost host, byte[] payload, long endNs, Counts counts) {
        while (System.nanoTime() - endNs < 0) {
            try {
                host.propose(LARGE_GROUP, payload, TIMEOUT).join();
                counts.succeeded.incrementAndGet();
            } catch (CompletionException e) {
                (e.getCause() instanceof FlotillaException.Busy ? counts.busy : counts.failed).incrementAndGet();
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
    }
}

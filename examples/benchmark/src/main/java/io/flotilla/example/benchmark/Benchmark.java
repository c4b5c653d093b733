package io.flotilla.example.benchmark;

import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs one workload on three hosts in this JVM, and prints one JSON line. Exits with 0 on success, 1 if the run failed
 * or replicas differ, and 2 for invalid arguments.
 */
public final class Benchmark {
    private static final long LEADERS_MS = 120_000;
    private static final long SPREAD_MS = 60_000;
    private static final double KIB = 1024.0;

    private final Options options;
    private final JsonLine line = new JsonLine();

    private Benchmark(Options options) {
        this.options = options;
    }

    /** See {@link Options}. */
    public static void main(String[] arguments) {
        Options options = Flags.parseOrExit(Options.class, Options::parse, arguments);
        System.exit(new Benchmark(options).run() ? 0 : 1);
    }

    private boolean run() {
        boolean good = false;
        try {
            Directories.makeEmpty(options.directory);
            describe();
            good = measure();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            line.put("failed", "interrupted");
        } catch (RuntimeException e) {
            e.printStackTrace();
            line.put("failed", e.toString());
        } finally {
            System.out.println(line);
            System.out.flush();
            Directories.remove(options.directory);
        }
        return good;
    }

    private boolean measure() throws InterruptedException {
        long begin = System.nanoTime();
        EngineConfig engine = EngineConfig.DEFAULT
                .withWorkers(options.stepWorkers, options.applyWorkers)
                .withApplyWithStep(options.applyWithStep)
                .withHostOnEventLoop(options.eventLoop);
        Wiring wiring = Wiring.real().withFlushMs(options.infrastructure.flushMs);
        try (Cluster cluster =
                Cluster.start(options, engine, options.tls ? wiring.withTls(options.directory) : wiring)) {
            line.put("start_ms", millisSince(begin));
            boolean led = Leaders.await(cluster, options.groups, LEADERS_MS);
            line.put("all_leaders_ms", led ? millisSince(begin) : null);
            if (!led) {
                line.put("failed", "not every group has a leader");
                return false;
            }
            if (options.workload == Workload.IDLE) {
                measureIdle(cluster);
                putMemory();
                return Leaders.await(cluster, options.groups, 0);
            }
            line.put("unbalanced", Leaders.spread(cluster, options.groups, SPREAD_MS));
            cluster.enableFeatures(options);
            if (options.rate > 0) {
                OpenLoadRun.run(options, cluster, line);
                putMemory();
                return true;
            }
            boolean agree = runLoad(cluster);
            line.put("metered_requests", cluster.meteredRequests());
            line.put("store_mb", cluster.fileBytes() / KIB / KIB);
            putMemory();
            return agree;
        }
    }

    private boolean runLoad(Cluster cluster) throws InterruptedException {
        if (options.caller == Options.Caller.LEADER) {
            return new LoadRun(options, cluster, cluster::fsyncs, cluster::quorumRounds).run(line);
        }
        try (RemoteCaller remote = RemoteCaller.of(cluster, options)) {
            return new LoadRun(options, remote, cluster::fsyncs, cluster::quorumRounds).run(line);
        }
    }

    /** Measures idle groups. Per-request figures are null. */
    private void measureIdle(Cluster cluster) throws InterruptedException {
        // Read the counters during the warm-up, because doing so visits every group and triggers JIT compilation.
        long warmupMs = TimeUnit.SECONDS.toMillis(options.warmupSeconds);
        Thread.sleep(warmupMs * 3 / 4);
        long fsyncs = cluster.fsyncs();
        long rounds = cluster.quorumRounds();
        Thread.sleep(warmupMs / 4);
        Meter before = Meter.read(options.directory);
        Thread.sleep(TimeUnit.SECONDS.toMillis(options.seconds));
        Meter after = Meter.read(options.directory);
        line.put("ops_per_s", 0)
                .put("p50_us", null)
                .put("p99_us", null)
                .put("p999_us", null)
                .put("errors", 0)
                .put("cpu_us_per_op", null)
                .put(
                        "cpu_pct_of_one_core",
                        100.0 * (after.cpuNanos() - before.cpuNanos()) / (after.nanos() - before.nanos()))
                .put("fsyncs", cluster.fsyncs() - fsyncs)
                .put("dev_flushes", after.deviceFlushesSince(before))
                .put("quorum_rounds", cluster.quorumRounds() - rounds)
                .put(
                        "replicas_agree",
                        IntStream.range(0, options.groups).allMatch(g -> LoadRun.replicasAgree(cluster, g)))
                .put(
                        "alloc_kb_per_s",
                        (after.allocatedBytes() - before.allocatedBytes()) / KIB / after.secondsSince(before));
    }

    private void putMemory() {
        double heapKb = Meter.heapAfterCollection() / KIB;
        line.put("heap_mb", heapKb / KIB)
                .put("rss_mb", Meter.residentKb() / KIB)
                .put("threads", Meter.threads())
                .put("heap_kb_per_group_replica", heapKb / options.groups / Target.REPLICAS);
    }

    private void describe() {
        line.put("system", "flotilla")
                .put("workload", options.workload.label())
                .put("groups", options.groups)
                .put("payload", options.payloadBytes)
                .put("content", options.content.name())
                .put("compression", options.compression.name())
                .put("window", options.window)
                .put("caller", options.caller.name())
                .put("warmup_s", options.warmupSeconds)
                .put("step_workers", options.stepWorkers)
                .put("apply_workers", options.applyWorkers)
                .put("apply_with_step", options.applyWithStep)
                .put("event_loop", options.eventLoop)
                .put("machine", options.machine)
                .put("metrics", options.metrics)
                .put("tls", options.tls)
                .put(
                        "collector",
                        ManagementFactory.getGarbageCollectorMXBeans().get(0).getName())
                .put("lease", options.lease)
                .put("round_trip_ms", options.infrastructure.roundTripMs)
                .put("bandwidth_mbit", options.infrastructure.bandwidthMbit)
                .put("flush_ms", options.infrastructure.flushMs);
        putEnvironment(line);
    }

    /** Adds the JDK, CPU and operating system to the result. */
    static void putEnvironment(JsonLine line) {
        line.put("jdk", System.getProperty("java.vendor") + " " + System.getProperty("java.version"))
                .put("cores", Runtime.getRuntime().availableProcessors())
                .put("cpu", cpuModel())
                .put("os", System.getProperty("os.name") + " " + System.getProperty("os.version"))
                .put(
                        "jvm_flags",
                        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                                .filter(flag -> flag.startsWith("-X"))
                                .collect(Collectors.joining(" ")));
    }

    private static String cpuModel() {
        try {
            for (String entry : Files.readAllLines(Path.of("/proc/cpuinfo"))) {
                if (entry.startsWith("model name")) {
                    return entry.substring(entry.indexOf(':') + 1).strip();
                }
            }
        } catch (IOException e) {
            return System.getProperty("os.arch");
        }
        return System.getProperty("os.arch");
    }

    private static long millisSince(long beginNs) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNs);
    }
}

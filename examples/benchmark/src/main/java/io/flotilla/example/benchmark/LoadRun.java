package io.flotilla.example.benchmark;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.HdrHistogram.Histogram;

/** One closed-loop measurement of a cluster whose leaders are in place. */
final class LoadRun {
    private static final long STOP_MS = 15_000;
    private static final long AGREE_MS = 30_000;
    private static final int AGREE_POLL_MS = 20;

    private final Options options;
    private final Target target;
    private final LongSupplier fsyncs;
    private final LongSupplier quorumRounds;
    private final long agreeMs;

    /**
     * @param fsyncs the log stores' total fsyncs
     * @param quorumRounds the total ReadIndex quorum confirmations; -1 if they are not counted
     */
    LoadRun(Options options, Target target, LongSupplier fsyncs, LongSupplier quorumRounds) {
        this(options, target, fsyncs, quorumRounds, AGREE_MS);
    }

    /** @param agreeMs how long to wait for the replicas to converge */
    LoadRun(Options options, Target target, LongSupplier fsyncs, LongSupplier quorumRounds, long agreeMs) {
        this.options = options;
        this.target = target;
        this.fsyncs = fsyncs;
        this.quorumRounds = quorumRounds;
        this.agreeMs = agreeMs;
    }

    /**
     * Runs the warm-up and the measurement, and adds the results to {@code line}. Blocks. Returns whether all replicas
     * agree at the end.
     */
    boolean run(JsonLine line) throws InterruptedException {
        boolean reading = options.workload == Workload.READ;
        try (Load load = new Load(target, options.groups, options.payloadBytes, options.content, reading)) {
            long warmupMs = TimeUnit.SECONDS.toMillis(options.warmupSeconds);
            long rampMs = warmupMs / 2;
            load.rampUp(options.window, rampMs);
            Thread.sleep(warmupMs - rampMs);
            measure(load, line);
            boolean agree = reading || replicasAgree(load);
            line.put("replicas_agree", agree);
            return agree;
        }
    }

    private void measure(Load load, JsonLine line) throws InterruptedException {
        long errorsBefore = load.errors();
        long changesBefore = load.leaderChanges();
        long fsyncsBefore = fsyncs.getAsLong();
        long roundsBefore = quorumRounds.getAsLong();
        Map<String, Long> countersBefore = target.counters();
        FlightRecording recording = FlightRecording.begin(options.recording());
        Meter before = Meter.read(existingAncestor(options.directory));
        load.setMeasuring(true);
        Thread.sleep(TimeUnit.SECONDS.toMillis(options.seconds));
        load.setMeasuring(false);
        Meter after = Meter.read(existingAncestor(options.directory));
        Map<String, Long> countersAfter = target.counters();
        long fsyncCount = fsyncs.getAsLong() - fsyncsBefore;
        long rounds = roundsBefore < 0 ? -1 : quorumRounds.getAsLong() - roundsBefore;
        recording.end();
        long errors = load.errors() - errorsBefore;
        long changes = load.leaderChanges() - changesBefore;
        int stuck = load.stop(STOP_MS);
        putThroughput(load, after.secondsSince(before), line);
        line.put("errors", errors).put("leader_changes", changes).put("stuck", stuck);
        if (!load.lastError().isEmpty()) {
            line.put("last_error", load.lastError());
        }
        putCosts(before, after, Math.max(1, measuredRequests(load)), line);
        putCounts(countersBefore, countersAfter, Math.max(1, measuredRequests(load)), line);
        line.put("fsyncs", fsyncCount).put("quorum_rounds", rounds < 0 ? null : rounds);
    }

    private static void putThroughput(Load load, double seconds, JsonLine line) {
        Histogram latencies = load.latencies();
        long fewest = Long.MAX_VALUE;
        long most = 0;
        for (int g = 0; g < load.groupCount(); g++) {
            fewest = Math.min(fewest, load.group(g).measured());
            most = Math.max(most, load.group(g).measured());
        }
        line.put("seconds", seconds)
                .put("ops", measuredRequests(load))
                .put("ops_per_s", measuredRequests(load) / seconds)
                .put("p50_us", latencies.getValueAtPercentile(50))
                .put("p99_us", latencies.getValueAtPercentile(99))
                .put("p999_us", latencies.getValueAtPercentile(99.9))
                .put("max_us", latencies.getMaxValue())
                .put("group_ops_min", fewest)
                .put("group_ops_max", most);
    }

    /**
     * Adds the engine's counters to the result, summed over all replicas and divided by {@code ops}. Unlike times,
     * these counts hardly depend on the machine.
     */
    static void putCounts(Map<String, Long> before, Map<String, Long> after, long ops, JsonLine line) {
        ToLongFunction<String> growth = name -> after.getOrDefault(name, 0L) - before.getOrDefault(name, 0L);
        line.put("steps_per_op", (double) growth.applyAsLong("protocol_steps") / ops)
                .put("deferred_per_op", (double) growth.applyAsLong("deferred_inputs") / ops)
                .put("messages_per_op", (double) growth.applyAsLong("messages_sent") / ops)
                .put("log_bytes_per_op", (double) growth.applyAsLong("log_bytes") / ops)
                .put("network_bytes_per_op", (double) growth.applyAsLong("sent_bytes") / ops)
                .put("elections", growth.applyAsLong("campaigns"));
    }

    static void putCosts(Meter before, Meter after, long ops, JsonLine line) {
        double cpuNanos = after.cpuNanos() - before.cpuNanos();
        double seconds = after.secondsSince(before);
        line.put("cpu_us_per_op", cpuNanos / 1e3 / ops)
                .put(
                        "cpu_pct_of_machine",
                        cpuNanos / 1e7 / seconds / Runtime.getRuntime().availableProcessors())
                .put("alloc_bytes_per_op", (double) (after.allocatedBytes() - before.allocatedBytes()) / ops)
                .put("gc_ms", after.gcMillis() - before.gcMillis())
                .put("dev_flushes", after.deviceFlushesSince(before))
                .put("dev_write_mb", (after.deviceWrittenBytes() - before.deviceWrittenBytes()) / 1048576.0);
        after.threadCosts().putSince(before.threadCosts(), after.cpuNanos() - before.cpuNanos(), ops, line);
    }

    private static long measuredRequests(Load load) {
        long sum = 0;
        for (int g = 0; g < load.groupCount(); g++) {
            sum += load.group(g).measured();
        }
        return sum;
    }

    /** Waits until every replica has applied the same number of commands, and at least the acknowledged ones. */
    private boolean replicasAgree(Load load) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(agreeMs);
        while (!agreeNow(load)) {
            if (System.nanoTime() > deadline) {
                return false;
            }
            Thread.sleep(AGREE_POLL_MS);
        }
        return true;
    }

    private boolean agreeNow(Load load) {
        for (int g = 0; g < load.groupCount(); g++) {
            if (!replicasAgree(target, g)
                    || target.applied(g, 0) < load.group(g).completed()) {
                return false;
            }
        }
        return true;
    }

    /** True if every replica of a group has applied the same number of commands. */
    static boolean replicasAgree(Target target, int group) {
        long first = target.applied(group, 0);
        for (int replica = 1; replica < Target.REPLICAS; replica++) {
            if (target.applied(group, replica) != first) {
                return false;
            }
        }
        return true;
    }

    /** Returns the nearest existing ancestor, which is on the device that receives the writes. */
    static Path existingAncestor(Path directory) {
        Path present = directory;
        while (!present.toFile().exists() && present.getParent() != null) {
            present = present.getParent();
        }
        return present;
    }
}

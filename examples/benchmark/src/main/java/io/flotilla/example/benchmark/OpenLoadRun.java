package io.flotilla.example.benchmark;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** One open-loop measurement of a cluster whose leaders are in place. */
final class OpenLoadRun {
    private static final long FINISH_MS = 15_000;

    private OpenLoadRun() {}

    /** Runs warm-up and measurement, and puts the results into {@code line}. Blocks. */
    static void run(Options options, Target target, JsonLine line) throws InterruptedException {
        OpenLoad load = new OpenLoad(
                target,
                new GroupPicker(options.groups, options.zipf()),
                options.payloadBytes,
                options.workload == Workload.READ);
        load.mixWithReads(options.readPercent);
        long warmupMs = TimeUnit.SECONDS.toMillis(options.warmupSeconds);
        load.run(options.rate, warmupMs * 3 / 4);
        // Reading the counters visits every group and delays requests. Do it now, so that the backlog drains during the
        // warm-up.
        Map<String, Long> countersBefore = target.counters();
        long counted = load.run(options.rate, warmupMs / 4).latencies().getTotalCount();
        load.takeReads();
        load.takeWrites();
        FlightRecording recording = FlightRecording.begin(options.recording());
        Meter before = Meter.read(LoadRun.existingAncestor(options.directory));
        OpenLoad.Interval running = load.run(options.rate, TimeUnit.SECONDS.toMillis(options.seconds));
        Meter after = Meter.read(LoadRun.existingAncestor(options.directory));
        recording.end();
        OpenLoad.Interval all = load.finish(running, FINISH_MS);
        Histogram latencies = all.latencies();
        line.put("rate", options.rate)
                .put("distribution", options.zipf() ? "zipf" : "uniform")
                .put("ops_per_s", running.opsPerSecond())
                .put("p50_us", latencies.getValueAtPercentile(50))
                .put("p99_us", latencies.getValueAtPercentile(99))
                .put("p999_us", latencies.getValueAtPercentile(99.9))
                .put("max_us", latencies.getMaxValue())
                .put("busy", all.busy())
                .put("errors", all.errors());
        if (options.readPercent > 0) {
            line.put("write_p99_us", load.takeWrites().getValueAtPercentile(99))
                    .put("read_p99_us", load.takeReads().getValueAtPercentile(99));
        }
        if (!load.lastError().isEmpty()) {
            line.put("last_error", load.lastError());
        }
        LoadRun.putCosts(before, after, Math.max(1, running.latencies().getTotalCount()), line);
        LoadRun.putCounts(countersBefore, target.counters(), Math.max(1, counted + latencies.getTotalCount()), line);
    }
}

package io.flotilla.example.benchmark;

import io.flotilla.GroupCaller;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** Writes to random groups at a fixed rate, whether or not earlier ones have ended. Thread safe. */
final class SteadyWrites implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private record Range(long first, int count) {}

    private final GroupCaller caller;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Latencies latencies = new Latencies();
    private final Queue<CompletableFuture<?>> writes = new ConcurrentLinkedQueue<>();
    private volatile Range groups = new Range(0, 0);

    /** @param perSecond 0 for no writes */
    SteadyWrites(GroupCaller caller, int perSecond) {
        this.caller = caller;
        if (perSecond > 0) {
            var unused = timer.scheduleAtFixedRate(this::write, 0, 1_000_000 / perSecond, TimeUnit.MICROSECONDS);
        }
    }

    /** Selects {@code count} groups from {@code first} on. A count of 0 pauses the writes. */
    void writeTo(long first, int count) {
        groups = new Range(first, count);
    }

    /** Waits for the writes that have begun since the last call, and adds their figures. */
    void report(JsonLine line) {
        OperationsHost.Failures failures = OperationsHost.Failures.of(
                Stream.generate(writes::remove).limit(writes.size()).toList());
        Histogram period = latencies.take();
        line.put("writes", period.getTotalCount())
                .put("failed_writes", failures.count())
                .put("write_p99_ms", period.getValueAtPercentile(99) / 1000)
                .put("write_max_ms", period.getMaxValue() / 1000);
        if (failures.count() > 0) {
            line.put("first_failed_write", failures.first());
        }
    }

    private void write() {
        Range range = groups;
        if (range.count > 0) {
            long startNs = System.nanoTime();
            long group = range.first + ThreadLocalRandom.current().nextInt(range.count);
            writes.add(caller.propose(group, new byte[16], TIMEOUT)
                    .whenComplete((result, failure) -> latencies.record(System.nanoTime() - startNs)));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}

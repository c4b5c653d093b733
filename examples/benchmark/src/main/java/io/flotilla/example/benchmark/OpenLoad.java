package io.flotilla.example.benchmark;

import java.util.SplittableRandom;
import io.flotilla.FlotillaException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * An open loop: requests arrive at a fixed rate, whether earlier ones have completed or not. Latency counts from the
 * time at which a request was due, so a generator that falls behind hides nothing (coordinated omission). Nothing is
 * retried.
 */
final class OpenLoad {
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /**
     * The results of one call of {@link #run}.
     *
     * @param latencies of the requests that succeeded, in microseconds
     * @param busy requests refused with {@code Busy}
     * @param errors requests that failed in any other way
     */
    record Interval(double seconds, Histogram latencies, long busy, long errors) {
        double opsPerSecond() {
            return latencies.getTotalCount() / seconds;
        }
    }

    private final Target target;
    private final GroupPicker picker;
    private final byte[] payload;
    private final boolean reading;
    private final Latencies latencies = new Latencies();
    private final SplittableRandom random = new SplittableRandom(2);
    private final Latencies mixedReads = new Latencies();
    private final Latencies mixedWrites = new Latencies();
    private int readPercent;
    private final LongAdder busy = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder outstanding = new LongAdder();
    private volatile String lastError = "";

    OpenLoad(Target target, GroupPicker picker, int payloadBytes, boolean reading) {
        this.target = target;
        this.picker = picker;
        this.payload = new byte[payloadBytes];
        this.reading = reading;
    }

    /** Makes that share of the requests reads on a random replica, and the arrivals a Poisson process. */
    void mixWithReads(int percent) {
        readPercent = percent;
    }

    /** The latencies of a mixed load's reads since the last call, in microseconds. */
    Histogram takeReads() {
        return mixedReads.take();
    }

    /** As {@link #takeReads}, for its writes. */
    Histogram takeWrites() {
        return mixedWrites.take();
    }

    /**
     * Issues requests on this thread for {@code durationMs}. Requests still outstanding at the end count towards the
     * next interval.
     */
    Interval run(long perSecond, long durationMs) {
        long beginNs = System.nanoTime();
        long count = perSecond * durationMs / 1000;
        double position = 0;
        for (long i = 1; i <= count; i++) {
            position += readPercent > 0 ? random.nextExponential() : 1;
            long dueNs = beginNs + (long) (position / perSecond * NANOS_PER_SECOND);
            for (long waitNs = dueNs - System.nanoTime(); waitNs > 0; waitNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(waitNs);
            }
            issue(dueNs);
        }
        double seconds = (double) (System.nanoTime() - beginNs) / NANOS_PER_SECOND;
        return new Interval(seconds, latencies.take(), busy.sumThenReset(), errors.sumThenReset());
    }

    private void issue(long dueNs) {
        int group = picker.next();
        boolean isMixedRead = readPercent > 0 && random.nextInt(100) < readPercent;
        int replica = isMixedRead ? random.nextInt(Target.REPLICAS) : Math.max(0, target.leader(group));
        outstanding.increment();
        CompletableFuture<?> answer = reading || isMixedRead ? target.read(group, replica) : target.propose(group, replica, payload);
        var unused = answer.handle((result, error) -> {
            if (readPercent > 0 && error == null) {
                (isMixedRead ? mixedReads : mixedWrites).record(System.nanoTime() - dueNs);
            }
            recordCompletion(dueNs, error);
            return null;
        });
    }

    private void recordCompletion(long dueNs, @Nullable Throwable error) {
        if (error == null) {
            latencies.record(System.nanoTime() - dueNs);
        } else if (error instanceof FlotillaException.Busy) {
            busy.increment();
        } else {
            errors.increment();
            lastError = error.toString();
        }
        outstanding.decrement();
    }

    /** Waits for the outstanding requests, and returns them as an interval that continues {@code last}. */
    Interval finish(Interval last, long waitMs) throws InterruptedException {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        while (outstanding.sum() > 0 && System.nanoTime() - deadlineNs < 0) {
            Thread.sleep(1);
        }
        Histogram all = latencies.take();
        all.add(last.latencies);
        return new Interval(
                last.seconds,
                all,
                last.busy + busy.sumThenReset(),
                last.errors + errors.sumThenReset() + outstanding.sum());
    }

    /** The newest failure other than {@code Busy}; empty if there was none. */
    String lastError() {
        return lastError;
    }
}

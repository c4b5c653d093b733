package io.flotilla.example.benchmark;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SingleWriterRecorder;

/** Records latencies in microseconds, with one histogram per thread: one per group would fill the heap. Thread safe. */
final class Latencies {
    private static final long MAX_MICROS = 120_000_000L;
    private static final int DIGITS = 3;

    private final Queue<SingleWriterRecorder> recorders = new ConcurrentLinkedQueue<>();

    @SuppressWarnings("ThreadLocalUsage") // each load has its own latencies
    private final ThreadLocal<SingleWriterRecorder> own = ThreadLocal.withInitial(() -> {
        SingleWriterRecorder recorder = new SingleWriterRecorder(MAX_MICROS, DIGITS);
        recorders.add(recorder);
        return recorder;
    });

    static Histogram emptyHistogram() {
        return new Histogram(MAX_MICROS, DIGITS);
    }

    void record(long latencyNs) {
        own.get().recordValue(Math.min(Math.max(1, latencyNs / 1000), MAX_MICROS));
    }

    /** Returns what was recorded since the last call. */
    Histogram take() {
        Histogram sum = emptyHistogram();
        recorders.forEach(recorder -> sum.add(recorder.getIntervalHistogram()));
        return sum;
    }
}

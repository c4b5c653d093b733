package io.flotilla.example.chaos.service;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that health tells the truth: when a key has failed for 30 s, some live server's meters show a problem, and
 * none does once the cluster has settled. Thread safe.
 */
public final class HealthWatch implements AutoCloseable {
    private static final long FAILING_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Consecutive names cover the plain groups and the shards. */
    private static final int KEYS = 16;

    private final Predicate<String> reads;
    private final Supplier<List<Double>> problems;
    private final LongSupplier clockNs;
    private final Map<String, Long> failingSinceNs = new ConcurrentHashMap<>();
    private final AtomicInteger judged = new AtomicInteger();
    private volatile @Nullable String violation;
    private volatile boolean closed;

    /** @param problems the meter of each server that answers */
    HealthWatch(Predicate<String> reads, Supplier<List<Double>> problems, LongSupplier clockNs) {
        this.reads = reads;
        this.problems = problems;
        this.clockNs = clockNs;
    }

    /** Reads each key twice a second, until {@link #close}. */
    public void start() {
        for (int i = 0; i < KEYS; i++) {
            String key = "probe-" + (char) ('a' + i);
            Thread thread = new Thread(
                    () -> {
                        while (!closed) {
                            probe(key);
                            LockSupport.parkNanos(PAUSE_NS);
                        }
                    },
                    key);
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Call it on a settled cluster. Returns how often the meters were compared with a failing key. */
    public int finish(int servers) throws IOException {
        if (violation != null) {
            throw new IOException(violation);
        }
        if (!holdsWithin(FAILING_NS, () -> problems.get().equals(Collections.nCopies(servers, 0.0)))) {
            throw new IOException("the cluster has settled, but the meters of its " + servers
                    + " servers show these numbers of problems: " + problems.get());
        }
        return judged.get();
    }

    @Override
    public void close() {
        closed = true;
    }

    /** Lets an outage last until it was judged. One that fails no key ends a little later. */
    void awaitJudgement() {
        int before = judged.get();
        holdsWithin(FAILING_NS * 3 / 2, () -> judged.get() > before);
    }

    /** The meters are read between two failures, so a key that has just recovered is not held against them. */
    void probe(String key) {
        long nowNs = clockNs.getAsLong();
        List<Double> shown = nowNs - failingSinceNs.getOrDefault(key, nowNs) >= FAILING_NS ? problems.get() : List.of();
        if (reads.test(key)) {
            failingSinceNs.remove(key);
            return;
        }
        failingSinceNs.putIfAbsent(key, nowNs);
        if (!shown.isEmpty()) {
            judged.incrementAndGet();
            if (Collections.max(shown) == 0) {
                violation = key + " has failed for 30 s, but no live server's meters show a problem";
            }
        }
    }

    private boolean holdsWithin(long limitNs, BooleanSupplier condition) {
        for (long beganNs = clockNs.getAsLong(); !condition.getAsBoolean(); LockSupport.parkNanos(PAUSE_NS)) {
            if (clockNs.getAsLong() - beganNs > limitNs) {
                return false;
            }
        }
        return true;
    }
}

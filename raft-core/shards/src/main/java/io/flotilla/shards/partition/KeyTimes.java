package io.flotilla.shards.partition;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The time that the application's calls take in one period, and the keys that take most of it. It has a fixed number of
 * counters, by the Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005): a new key replaces the lightest one,
 * and inherits its rank. So a key with more than a counter's share of the time is never lost. Not thread safe.
 */
final class KeyTimes {
    static final int COUNTERS = 32;

    /** The calls of one key since it got its counter. */
    static final class Counter {
        final byte[] key;
        final Map<CallWatch.Kind, Long> msByKind = new EnumMap<>(CallWatch.Kind.class);
        /** A lower bound on the key's time. */
        long ms;

        int calls;
        private final long inheritedMs;

        private Counter(byte[] key, long inheritedMs) {
            this.key = key;
            this.inheritedMs = inheritedMs;
        }

        private long rank() {
            return inheritedMs + ms;
        }
    }

    final long startMs;
    long totalMs;

    private final List<Counter> counters = new ArrayList<>();

    KeyTimes(long startMs) {
        this.startMs = startMs;
    }

    void add(CallWatch.Kind kind, byte[] key, long tookMs) {
        Counter counter = counterOf(key);
        counter.msByKind.merge(kind, tookMs, Long::sum);
        counter.ms += tookMs;
        counter.calls++;
        totalMs += tookMs;
    }

    /** The counters, heaviest first. */
    List<Counter> heaviest() {
        return counters.stream()
                .sorted(Comparator.comparingLong(counter -> -counter.ms))
                .toList();
    }

    private Counter counterOf(byte[] key) {
        for (Counter counter : counters) {
            if (Arrays.equals(counter.key, key)) {
                return counter;
            }
        }
        long inheritedMs = 0;
        if (counters.size() == COUNTERS) {
            Counter lightest = Collections.min(counters, Comparator.comparingLong(Counter::rank));
            counters.remove(lightest);
            inheritedMs = lightest.rank();
        }
        Counter counter = new Counter(key.clone(), inheritedMs);
        counters.add(counter);
        return counter;
    }
}

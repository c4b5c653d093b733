package io.flotilla.engine.worker;

import io.flotilla.raft.GaugeSink;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/** Gauges of a step worker's pending work, published about once a second. Written by the worker, read by any thread. */
public final class Gauges implements GaugeSink {
    private TreeMap<String, Long> sum = new TreeMap<>();
    private volatile SortedMap<String, Long> published = Collections.emptySortedMap();

    @Override
    public void add(String what, long amount) {
        if (amount != 0) {
            sum.merge(what, amount, Long::sum);
        }
    }

    /** Publishes the values that were added since the last call. */
    public void publish() {
        if (!sum.isEmpty() || !published.isEmpty()) {
            published = Collections.unmodifiableSortedMap(sum);
            sum = new TreeMap<>();
        }
    }

    /** Whether any published value is not 0. If so, the worker publishes again. */
    public boolean hasNonZeroValue() {
        return !published.isEmpty();
    }

    /** The last published values that are not 0. */
    public SortedMap<String, Long> published() {
        return published;
    }
}

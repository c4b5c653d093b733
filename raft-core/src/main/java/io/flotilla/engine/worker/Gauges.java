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

    /** What was added since the last call is how it stands. */
    public void publish() {
        if (!sum.isEmpty() || !published.isEmpty()) {
            published = Collections.unmodifiableSortedMap(sum);
            sum = new TreeMap<>();
        }
    }

    /** True if something waited when the worker last looked: then it looks again. */
    public boolean isLoaded() {
        return !published.isEmpty();
    }

    /** How it stood when the worker last looked; without what was 0. */
    public SortedMap<String, Long> published() {
        return published;
    }
}

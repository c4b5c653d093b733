package io.flotilla.engine.log;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * How long each step worker had been waiting for the log store at its last check. The workers share one store, so a
 * stall seen by one applies to all.
 */
public final class StoreStall {
    private final AtomicLongArray stallNs;

    public StoreStall(int workers) {
        stallNs = new AtomicLongArray(workers);
    }

    /** Records the stall that a worker sees, and returns the longest stall of all workers. Thread safe. */
    public long record(int worker, long ns) {
        stallNs.set(worker, ns);
        return longestNs();
    }

    /** The longest that any worker had waited at its last check. Thread safe. */
    public long longestNs() {
        long longest = 0;
        for (int i = 0; i < stallNs.length(); i++) {
            longest = Math.max(longest, stallNs.get(i));
        }
        return longest;
    }

    /** Ends a worker's stall, because the store has finished one of its writes. Thread safe. */
    public void onProgress(int worker) {
        if (stallNs.get(worker) != 0) {
            stallNs.set(worker, 0);
        }
    }
}

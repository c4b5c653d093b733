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

    /** Records the stall that a worker sees, and returns the longest of all workers. Any thread. */
    public long record(int worker, long ns) {
        stallNs.set(worker, ns);
        return longestNs();
    }

    /** The longest that any worker had waited at its last check. Any thread. */
    public long longestNs() {
        long longest = 0;
        for (int i = 0; i < stallNs.length(); i++) {
            longest = Math.max(longest, stallNs.get(i));
        }
        return longest;
    }

    /** The store has finished a write of that worker, which ends its stall. Any thread. */
    public void onProgress(int worker) {
        if (stallNs.get(worker) != 0) {
            stallNs.set(worker, 0);
        }
    }
}

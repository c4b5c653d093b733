package io.flotilla.engine.log;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * How long each step worker had been waiting for the log store at its last check. The workers share one store, so a
 * stall seen by one applies to all.
 */
public final class StoreStall {
    private final AtomicLongArray silentNs;

    public StoreStall(int workers) {
        silentNs = new AtomicLongArray(workers);
    }

    /** Notes what a worker (from 0) sees. Any thread. @return the longest that any of them has waited */
    public long note(int worker, long ns) {
        silentNs.set(worker, ns);
        return longestNs();
    }

    /** The longest that any worker had waited at its last check. Any thread. */
    public long longestNs() {
        long longest = 0;
        for (int i = 0; i < silentNs.length(); i++) {
            longest = Math.max(longest, silentNs.get(i));
        }
        return longest;
    }

    /** The store has answered a worker (from 0): what that one noted while it waited is over. Any thread. */
    public void heard(int worker) {
        if (silentNs.get(worker) != 0) {
            silentNs.set(worker, 0);
        }
    }
}

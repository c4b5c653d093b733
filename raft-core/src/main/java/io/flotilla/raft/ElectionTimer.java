package io.flotilla.raft;

import io.flotilla.spi.RandomSource;

/**
 * The randomized election timeout. Each role change draws a new one in [1, 2) times the minimum, so that split votes
 * are rare (thesis §3.4).
 */
final class ElectionTimer {
    private final long shortestNs;
    private final RandomSource random;
    private long baseNs;
    private long timeoutNs;

    ElectionTimer(long shortestNs, RandomSource random, long nowNs) {
        this.shortestNs = shortestNs;
        this.random = random;
        baseNs = nowNs;
        randomizeTimeout();
    }

    void restart(long nowNs) {
        baseNs = nowNs;
    }

    /** Ends the fixed part of the timeout no later than {@code atNs}. The random part follows. */
    void endMinimumBy(long atNs) {
        if (atNs - baseNs < shortestNs) {
            baseNs = atNs - shortestNs;
        }
    }

    /** Draws a new timeout without restarting the timer. */
    void randomizeTimeout() {
        timeoutNs = shortestNs + Math.floorMod(random.nextLong(), shortestNs);
    }

    boolean isExpired(long nowNs) {
        return nowNs - baseNs >= timeoutNs;
    }

    long deadlineNs() {
        return baseNs + timeoutNs;
    }
}

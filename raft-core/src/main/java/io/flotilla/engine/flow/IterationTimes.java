package io.flotilla.engine.flow;

/**
 * Estimates how long a receipt is delayed by the event loops, from the iterations of this host's step workers. A
 * request and its receipt each wait for an iteration on both hosts. One of these may be the longest recent one. The
 * others count by the share of the recent time that such long iterations have taken. So an occasional pause of some
 * tens of milliseconds, such as a garbage collection or the cutting of a large command, counts little more than once.
 * Not thread safe.
 */
final class IterationTimes {
    private static final int ITERATIONS_PER_RECEIPT = 4;
    private static final long PERIOD_NS = 500_000_000;

    private final RecentMaximum longestNs = new RecentMaximum();
    /** The recent time in iterations of at least half the longest one's length. It decays over {@link #PERIOD_NS}. */
    private double longIterationsNs;

    private long lastLongNs;

    /** Records that an iteration has lasted {@code durationNs} so far. It may be reported again. */
    void add(long durationNs, long nowNs) {
        longestNs.add(durationNs, PERIOD_NS, nowNs);
        if (2 * durationNs >= longestNs.get(nowNs)) {
            long newNs = longIterationsNs == 0 ? durationNs : Math.min(durationNs, nowNs - lastLongNs);
            longIterationsNs = decayedNs(nowNs) + Math.max(0, newNs);
            lastLongNs = nowNs;
        }
    }

    long expectedWaitNs(long nowNs) {
        // Workers also wait for input, so they count as always busy from half of the time on.
        double busyShare = Math.min(1, 2 * decayedNs(nowNs) / PERIOD_NS);
        return (long) (Math.max(0, longestNs.get(nowNs)) * (1 + (ITERATIONS_PER_RECEIPT - 1) * busyShare));
    }

    private double decayedNs(long nowNs) {
        return longIterationsNs * StrictMath.exp(-(double) Math.max(0, nowNs - lastLongNs) / PERIOD_NS);
    }
}

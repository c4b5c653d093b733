package io.flotilla.engine.flow;

/** The largest value of the last one to two periods. Not thread safe. */
final class RecentMaximum {
    private long current = Long.MIN_VALUE;
    private long previous = Long.MIN_VALUE;
    private long periodStartNs;
    private long periodNs;

    void add(long value, long newPeriodNs, long nowNs) {
        if (current == Long.MIN_VALUE || nowNs - periodStartNs >= periodNs) {
            previous = get(nowNs);
            current = Long.MIN_VALUE;
            periodStartNs = nowNs;
        }
        periodNs = newPeriodNs;
        current = Math.max(current, value);
    }

    /** The maximum; {@code Long.MIN_VALUE} if no value is that recent. */
    long get(long nowNs) {
        long ageNs = nowNs - periodStartNs;
        return ageNs < periodNs ? Math.max(current, previous) : ageNs < 2 * periodNs ? current : Long.MIN_VALUE;
    }
}

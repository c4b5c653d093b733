package io.flotilla.shards.machine;

/** How many timers or messages the next entry may run, so that commands wait only briefly behind it. Thread safe. */
public final class Pace {
    /** How long one entry should take. */
    public static final long TARGET_MS = 100;

    private static final int GROWTH = 4;

    private final int first;
    private final int most;
    private int limit;

    public Pace(int first, int most) {
        this.first = first;
        this.most = most;
        this.limit = first;
    }

    public synchronized int limit() {
        return limit;
    }

    /** Records that an entry took {@code tookMs} to run {@code calls} timers or messages. */
    public synchronized void measure(int calls, long tookMs) {
        measure(calls, tookMs, TARGET_MS, calls >= limit);
    }

    /**
     * As {@link #measure(int, long)}, for entries that should take {@code targetMs}.
     *
     * @param limited whether the limit has held back further calls; only then does it grow
     */
    public synchronized void measure(int calls, long tookMs, long targetMs, boolean limited) {
        if (calls > 0) {
            long fitting = tookMs <= 1 ? most : calls * targetMs / (tookMs - 1); // the clock has whole milliseconds
            limit = (int) Math.max(1, Math.min(Math.min(most, fitting), limited ? (long) GROWTH * limit : limit));
        }
    }

    /** Forgets the measurements, because the next calls may have another cost. */
    public synchronized void reset() {
        limit = Math.min(limit, first);
    }
}

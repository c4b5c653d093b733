package io.flotilla.shards.machine;

/** How many timers or messages the next entry may run, so that commands wait only briefly behind it. Thread safe. */
public final class Pace {
    private static final long TARGET_MS = 100;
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
        if (calls > 0) {
            long fitting = tookMs <= 1 ? most : calls * TARGET_MS / (tookMs - 1); // the clock has whole milliseconds
            limit = (int)
                    Math.max(1, Math.min(Math.min(most, fitting), calls >= limit ? (long) GROWTH * limit : limit));
        }
    }

    /** Forgets the measurements, because the next calls may have another cost. */
    public synchronized void reset() {
        limit = Math.min(limit, first);
    }
}

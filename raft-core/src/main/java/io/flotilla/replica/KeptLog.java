package io.flotilla.replica;

import org.jspecify.annotations.Nullable;

/**
 * How much of a log stays behind a snapshot that covers it: what some member lacks, so that nobody needs a snapshot who is only a little late, but no more than
 * a bound of bytes. Owned by the step worker.
 */
final class KeptLog {
    /** Of log that only members need which lack it. */
    static final long MAX_BYTES = 32L << 20;

    /** The bound is kept to one part of so many. */
    private static final int PARTS = 4;

    private static final long PART_BYTES = MAX_BYTES / PARTS;

    /** Index of the last entry when each of the last parts was full, as a ring; null before there was one. */
    private long @Nullable [] marks;

    private long parts;

    /** The state machine has applied everything up to {@code index}, {@code bytes} of log in this run. */
    void onApplied(long index, long bytes) {
        while (bytes / PART_BYTES > parts) {
            if (marks == null) {
                marks = new long[PARTS];
            }
            marks[(int) (parts % PARTS)] = index;
            parts++;
        }
    }

    /**
     * The last entry that the log may forget.
     *
     * @param covered by the snapshot
     * @param matchedByAll every member has the log up to here
     * @param snapshotsAreSent members that lack what is forgotten can be sent a snapshot; if not, nothing goes before all have it
     */
    long compactionIndex(long covered, long matchedByAll, boolean snapshotsAreSent) {
        boolean isFull = snapshotsAreSent && marks != null && parts >= PARTS;
        long beyondBound = isFull && marks != null ? marks[(int) (parts % PARTS)] : 0;
        return Math.min(covered, Math.max(matchedByAll, beyondBound));
    }
}

package io.flotilla.replica;

import org.jspecify.annotations.Nullable;

/**
 * Decides how much of the log stays after a snapshot. Entries that a member lacks are kept up to a limit, so that a
 * member that lags a little needs no snapshot. Owned by the step worker.
 */
final class RetainedLog {

    /** The log that is kept for lagging members is tracked as this many equal segments. */
    private static final int SEGMENTS = 4;

    /** A ring with the last index of each of the latest segments; null until the first segment is full. */
    private long @Nullable [] segmentEnds;

    private long segments;

    /**
     * Records that the log is applied up to {@code index}. {@code bytes} is the total applied since the replica
     * started, and {@code maxBytes} is the most log to keep only for lagging members.
     */
    void onApplied(long index, long bytes, long maxBytes) {
        while (bytes / (maxBytes / SEGMENTS) > segments) {
            if (segmentEnds == null) {
                segmentEnds = new long[SEGMENTS];
            }
            segmentEnds[(int) (segments % SEGMENTS)] = index;
            segments++;
        }
    }

    /**
     * The index up to which the log can be compacted.
     *
     * @param covered the last index in the snapshot
     * @param matchedByAll the last index that every member has
     * @param snapshotsAreSent whether lagging members can be sent a snapshot; if not, the log is kept until all members
     *     have it
     */
    long compactionIndex(long covered, long matchedByAll, boolean snapshotsAreSent) {
        boolean isFull = snapshotsAreSent && segmentEnds != null && segments >= SEGMENTS;
        long beyondBound = isFull && segmentEnds != null ? segmentEnds[(int) (segments % SEGMENTS)] : 0;
        return Math.min(covered, Math.max(matchedByAll, beyondBound));
    }
}

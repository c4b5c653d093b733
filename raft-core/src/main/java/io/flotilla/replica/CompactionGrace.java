package io.flotilla.replica;

/**
 * The grace period between a snapshot or sync and the compaction that it allows, for a replica with subscriptions. A
 * snapshot covers entries that were applied a moment ago, which even a fast subscriber may not have read yet. The
 * period is fixed, so no subscriber can extend it. Owned by the step worker.
 */
final class CompactionGrace {
    private static final long PERIOD_NS = 2_000_000_000L;

    private long compactionIndex;
    /** Becomes the compaction index at {@link #endNs}. */
    private long pendingIndex;

    private long endNs;

    /** @param covered the last index that a snapshot or sync covers */
    CompactionGrace(long covered) {
        compactionIndex = covered;
        pendingIndex = covered;
    }

    /** Ends the period if its time has passed, and starts the next if {@code covered} has advanced. */
    void advance(long covered, long nowNs) {
        if (isRunning() && nowNs - endNs >= 0) {
            compactionIndex = pendingIndex;
        }
        if (!isRunning() && covered > compactionIndex) {
            pendingIndex = covered;
            endNs = nowNs + PERIOD_NS;
        }
    }

    boolean isRunning() {
        return pendingIndex > compactionIndex;
    }

    /** The last index whose grace period has ended. */
    long compactionIndex() {
        return compactionIndex;
    }
}

package io.flotilla.replica;

/**
 * Sizes the apply tasks of one replica from their measured duration, so that groups share the apply threads by time.
 *
 * <p>A state machine may have a fixed cost per batch, such as an fsync, which smaller batches would only multiply. So
 * while tasks take too long, an occasional task of one entry measures that cost, and a task may take a multiple of it.
 */
final class ApplyBatchSize {
    static final int MAX_ENTRIES = 16_384;

    private static final int FIRST_ENTRIES = 8;
    /** The time for the commands of one task, and again for its lookups. */
    static final long SLICE_NS = 20_000_000L;

    private static final int FIXED_COST_FACTOR = 4;
    private static final int MAX_GROWTH = 8;
    private static final int LONG_TASKS_PER_PROBE = 4;

    private long limit = FIRST_ENTRIES;
    /** An upper bound on the cost of a batch apart from its entries; 0 until it is measured. */
    private long fixedNs;
    /** The number of tasks that have used up their time since {@link #fixedNs} was measured. */
    private int longTasks;

    private int entriesPerSlice;

    /** The maximum number of entries in the next task. */
    long next() {
        return longTasks >= LONG_TASKS_PER_PROBE ? 1 : limit;
    }

    /** How many entries take one slice at the speed of the last task; 0 before the first. */
    int entriesPerSlice() {
        return entriesPerSlice;
    }

    void onApplied(long entries, long durationNs) {
        entriesPerSlice = (int) Math.min(MAX_ENTRIES, entries * SLICE_NS / Math.max(1, durationNs));
        if (entries == 1) {
            fixedNs = durationNs;
            longTasks = 0;
            limit = Math.max(limit, FIXED_COST_FACTOR);
            return;
        }
        fixedNs = Math.min(fixedNs, durationNs);
        long targetNs = SLICE_NS + FIXED_COST_FACTOR * fixedNs;
        if (durationNs > targetNs / 2) {
            longTasks++;
        }
        long fitting = entries * targetNs / Math.max(1, durationNs);
        long largest = Math.min(MAX_ENTRIES, Math.max(limit, MAX_GROWTH * entries));
        limit = Math.max(1, Math.min(fitting, largest));
    }
}

package io.flotilla.logdb.store;

import java.util.concurrent.atomic.LongAdder;

/** Event counters of in-memory stores, which show that simulations reach the intended cases. Thread-safe. */
public final class StoreTally {
    final LongAdder commits = new LongAdder();

    /** Commits that were durable in a WAL file first. */
    public final LongAdder inFiles = new LongAdder();

    /** Bytes of the values in them. */
    public final LongAdder written = new LongAdder();

    /** Keys removed: chunks that compaction emptied, states of replicas that are gone. */
    public final LongAdder deletes = new LongAdder();

    /** Transactions refused for want of space at their beginning, and in the middle or at their commit. */
    final LongAdder refusedAtBegin = new LongAdder();

    public final LongAdder refusedLater = new LongAdder();

    public final LongAdder failedCommits = new LongAdder();

    /** Values in which a bit was turned on their way to compaction. */
    public final LongAdder turned = new LongAdder();

    @Override
    public String toString() {
        return commits + " commits, " + inFiles + " in commit files, " + deletes + " keys removed, " + refusedAtBegin
                + " + " + refusedLater
                + " refused for want of space at their beginning + later, " + failedCommits + " failed, " + turned
                + " bits turned on their way to compaction";
    }
}

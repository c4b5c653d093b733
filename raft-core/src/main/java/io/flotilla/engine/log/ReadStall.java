package io.flotilla.engine.log;

/**
 * Detects a log reader that makes no progress. An idle group has no writes that would show the stall. Owned by a step
 * worker.
 */
public final class ReadStall {
    private final LogReader reader;
    /** The reader's count of completed reads when it was first seen busy; -1 while it is idle. */
    private long answered = -1;

    private long sinceNs;

    public ReadStall(LogReader reader) {
        this.reader = reader;
    }

    /**
     * How long the reader has had pending reads without completing any, in nanoseconds, as seen by successive calls.
     */
    public long stalledNs(long nowNs) {
        long now = reader.completedReads();
        if (now == reader.submittedReads()) {
            answered = -1;
            return 0;
        }
        if (now != answered) {
            answered = now;
            sinceNs = nowNs;
        }
        return nowNs - sinceNs;
    }
}

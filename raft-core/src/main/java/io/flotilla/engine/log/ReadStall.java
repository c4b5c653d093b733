package io.flotilla.engine.log;

/** Detects a log reader that makes no progress. An idle group has no writes that would show the stall. Owned by a step worker. */
public final class ReadStall {
    private final LogReader reader;
    /** The reader's count of answers when it was first seen with work; -1 while it has none. */
    private long answered = -1;

    private long sinceNs;

    public ReadStall(LogReader reader) {
        this.reader = reader;
    }

    /** For how long successive calls have found the reader with work and without a new answer, in nanoseconds. */
    public long stalledNs(long nowNs) {
        long now = reader.answered();
        if (now == reader.submitted()) {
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

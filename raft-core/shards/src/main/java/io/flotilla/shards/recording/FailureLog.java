package io.flotilla.shards.recording;

import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the exceptions of one group's handlers, at a limited rate. Thread safe. */
final class FailureLog {
    // Operators may have configured the logger by this name.
    private static final Logger LOG = LoggerFactory.getLogger(CallRunner.class);
    private static final long LOG_EVERY_MS = 10_000;

    private final long group;
    private final LongSupplier clockMs;
    private long nextLogMs = Long.MIN_VALUE;
    private long unlogged;

    FailureLog(long group, LongSupplier clockMs) {
        this.group = group;
        this.clockMs = clockMs;
    }

    void log(CallWatch.Kind kind, byte[] key, Throwable failure) {
        long calls = takeCountIfDue();
        if (calls == 0) {
            return;
        }
        // Status names a failed message by its sender and its receiver.
        String line = "a {} " + (kind == CallWatch.Kind.MESSAGE ? "to" : "of")
                + " key {} has failed, and changed nothing; group {} has had {} such calls since the last error";
        try {
            LOG.error(line, kind.text(), RowKeys.describe(key), group, calls, failure);
        } catch (RuntimeException | StackOverflowError e) { // the exception's methods are user code
            LOG.error(line, kind.text(), RowKeys.describe(key), group, calls);
        }
    }

    /** Returns 0 if it is too early for another line. */
    private synchronized long takeCountIfDue() {
        unlogged++;
        long nowMs = clockMs.getAsLong();
        if (nowMs < nextLogMs) {
            return 0;
        }
        nextLogMs = nowMs + LOG_EVERY_MS;
        long calls = unlogged;
        unlogged = 0;
        return calls;
    }
}

package io.flotilla.request;

import io.flotilla.config.Limits;
import java.time.Duration;

/**
 * An operation that a caller waits for. It reaches the step worker of its group through that worker's inbox, and
 * belongs to one thread at a time.
 */
public sealed interface Request permits TimedRequest, PeerRequest {
    long groupId();

    /** Converts a caller's timeout to nanoseconds: at least 0, and at most {@link Limits#MAX_TIMEOUT}. */
    static long timeoutNs(Duration timeout) {
        if (timeout.isNegative()) {
            return 0;
        }
        return timeout.compareTo(Limits.MAX_TIMEOUT) > 0 ? Limits.MAX_TIMEOUT.toNanos() : timeout.toNanos();
    }

    /** Starts the timeout. The step worker calls this once, so that callers need not read the clock. */
    void start(long nowNs);

    /** The deadline on the engine's clock. Valid after {@link #start}. */
    long deadlineNs();

    /** The future that the caller holds. */
    TimedRequest<?> future();

    /** Releases the request's memory permit, and fails the request on the calling thread. */
    default void reject(Throwable cause) {
        future().releasePermit();
        future().completeExceptionally(cause);
    }
}

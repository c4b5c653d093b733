package io.flotilla.request;

import io.flotilla.config.Limits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Something that a caller waits for. Goes to the step worker of its group through that worker's request inbox. */
public sealed interface Request permits TimedRequest, RoutedProposal {
    long groupId();

    /** What a caller allows, in nanoseconds: at least 0, and no more than {@link Limits#MAX_TIMEOUT}. */
    static long timeoutNs(Duration timeout) {
        if (timeout.isNegative()) {
            return 0;
        }
        return timeout.compareTo(Limits.MAX_TIMEOUT) > 0 ? Limits.MAX_TIMEOUT.toNanos() : timeout.toNanos();
    }

    /**
     * The step worker has the request: the time that its caller allowed runs from {@code nowNs}. Called once, so that callers read no
     * clock; before that, {@link #deadlineNs} is the time allowed.
     */
    void start(long nowNs);

    /** When the caller gives up, by the engine's clock. */
    long deadlineNs();

    /** What the caller holds; settled once. */
    CompletableFuture<?> future();
}

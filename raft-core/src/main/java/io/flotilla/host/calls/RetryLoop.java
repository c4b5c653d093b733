package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a call until it succeeds, fails permanently, or its deadline passes. Subclasses supply the call and the
 * policy. One attempt runs at a time. The loop has no timer: each pause is a request in the router.
 */
public abstract class RetryLoop<T extends @Nullable Object> extends CallerFuture<T>
        implements CallerFuture.Observer<T> {
    static final long PAUSE_NS = 10_000_000L;

    protected final RequestPort requests;
    protected final long groupId;
    private long deadlineNs;
    /** Limits an attempt, because a partitioned leader never answers. Doubled after each timeout. */
    private long attemptNs;

    private int failures;

    protected RetryLoop(RequestPort requests, long groupId) {
        this.requests = requests;
        this.groupId = groupId;
    }

    /** Starts an attempt, which must end in one call of {@link #onDone}. */
    protected abstract void attempt(long timeoutNs, long nowNs);

    /** Called once for each failed attempt. Returns whether another attempt could succeed. */
    protected abstract boolean shouldRetry(FlotillaException failure);

    /** Whether an attempt has the whole timeout. The router then ends it if the leader falls silent. */
    protected boolean hasLongAttempts() {
        return false;
    }

    /** Whether the caller should get this failure at its deadline, without another attempt before it. */
    protected boolean isLastFailure(FlotillaException failure) {
        return false;
    }

    /** The pause after an attempt, given the number of failures before it. */
    protected long pauseNs(int earlierFailures) {
        return PAUSE_NS;
    }

    /** The error for the caller, given that of the last attempt or pause. */
    protected FlotillaException finalError(FlotillaException last) {
        return last;
    }

    /** Called once after the last attempt, before the caller is answered. {@code failure} is null on success. */
    void beforeAnswer(@Nullable Throwable failure) {}

    /** Called first when an attempt has succeeded. Returns the error that the caller gets instead; null for none. */
    @Nullable
    FlotillaException checkResult(@Nullable T result) {
        return null;
    }

    /** Starts the first attempt, and returns this future. */
    public final CompletableFuture<T> start(long timeoutNs) {
        return start(timeoutNs, requests.nowNs());
    }

    /** As {@link #start(long)}, for a caller that has just read the clock. */
    final CompletableFuture<T> start(long timeoutNs, long nowNs) {

        attempt(begin(timeoutNs, nowNs), nowNs);
        return this;
    }

    /** Sets the deadline, and returns the timeout of the first attempt. */
    final long begin(long timeoutNs, long nowNs) {
        deadlineNs = nowNs + timeoutNs;
        attemptNs = firstAttemptNs(timeoutNs);
        return Math.min(attemptNs, timeoutNs);
    }

    /** The limit on the first attempt of a call with this timeout. */
    final long firstAttemptNs(long timeoutNs) {
        return hasLongAttempts() ? timeoutNs : requests.attemptTimeoutNs();
    }

    /** The time that remains after an attempt that starts now. */
    final long spareNs(long timeoutNs, long nowNs) {
        return deadlineNs - nowNs - timeoutNs;
    }

    final long deadlineNs() {
        return deadlineNs;
    }

    protected final long remainingNs() {
        return deadlineNs - requests.nowNs();
    }

    @Override
    public final void onDone(@Nullable T result, @Nullable Throwable cause) {
        if (cause == null) {
            FlotillaException objection = checkResult(result);
            if (objection != null) {
                giveUp(objection);
            } else {
                beforeAnswer(null);
                complete(result);
            }
            return;
        }
        FlotillaException failure = Futures.toFlotillaException(cause);
        long pauseNs = pauseNs(failures++);
        if (!shouldRetry(failure) || isDone() || remainingNs() <= pauseNs) {
            giveUp(failure);
            return;
        }
        if (failure instanceof FlotillaException.DeadlineExceeded) {
            attemptNs = Math.min(2 * attemptNs, Limits.MAX_TIMEOUT.toNanos());
        }
        pause(failure, pauseNs);
    }

    /** Waits, and then calls {@link #attemptAgain} or {@link #giveUp}. */
    void pause(FlotillaException failure, long pauseNs) {
        boolean isLast = isLastFailure(failure);
        requests.delay(groupId, isLast ? Math.max(pauseNs, remainingNs()) : pauseNs, (nothing, refusal) -> {
            long nowNs = requests.nowNs();
            if (refusal != null) {
                giveUp(Futures.toFlotillaException(refusal));
            } else if (isLast || deadlineNs - nowNs <= 0) {
                giveUp(failure);
            } else {
                attemptAgain(nowNs);
            }
        });
    }

    final void attemptAgain(long nowNs) {
        attempt(Math.min(attemptNs, deadlineNs - nowNs), nowNs);
    }

    /** Ends the loop without another attempt. */
    protected final void giveUp(FlotillaException last) {
        FlotillaException failure = finalError(last);
        beforeAnswer(failure);
        completeExceptionally(failure);
    }
}

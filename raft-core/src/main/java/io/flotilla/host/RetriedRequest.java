package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.Limits;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.RoutedRequest;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The retry policy for a request that is safe to repeat until its deadline. This class has no timer: each attempt, and
 * each pause between attempts, is a request in the router. Every attempt is a new request, because an attempt that has
 * timed out may still be in the log.
 */
abstract class RetriedRequest<T extends @Nullable Object> extends CallerFuture<T> implements CallerFuture.Observer<T> {
    /**
     * The timeout of the first attempt, doubled after each timeout. Attempts need a timeout because a partitioned
     * leader never answers.
     */
    private static final long FIRST_ATTEMPT_NS = 2_000_000_000L;

    private static final long PAUSE_NS = 10_000_000L;

    /** What the attempts so far may have done. */
    enum Effect {
        /** The request never changes anything. */
        READ_ONLY,
        NONE_YET,
        POSSIBLE
    }

    private final RequestIntake requests;
    final long groupId;
    private Effect effect;
    private boolean mayHaveRunEarlier;
    private long deadlineNs;
    private long attemptNs = FIRST_ATTEMPT_NS;

    RetriedRequest(RequestIntake requests, long groupId, Effect effect) {
        this.requests = requests;
        this.groupId = groupId;
        this.effect = effect;
    }

    /** Sends the first attempt, and returns this future. */
    final CompletableFuture<T> start(long timeoutNs) {
        long nowNs = requests.nowNs();
        deadlineNs = nowNs + timeoutNs;
        attempt(nowNs);
        return this;
    }

    /** Called once after the last attempt, before the caller is answered. {@code failure} is null on success. */
    void beforeAnswer(@Nullable Throwable failure) {}

    abstract RoutedRequest<T> newAttempt(long timeoutNs, long nowNs);

    /** Whether an attempt before the latest one may have been applied. */
    final boolean mayHaveRunEarlier() {
        return mayHaveRunEarlier;
    }

    private void attempt(long nowNs) {
        mayHaveRunEarlier = effect == Effect.POSSIBLE;
        RoutedRequest<T> attempt = newAttempt(Math.min(attemptNs, deadlineNs - nowNs), nowNs);
        attempt.observe(this);
        requests.offer(attempt);
    }

    @Override
    public final void onDone(@Nullable T result, @Nullable Throwable cause) {
        if (cause == null) {
            beforeAnswer(null);
            complete(result);
            return;
        }
        FlotillaException failure = Futures.toFlotillaException(cause);
        if (effect == Effect.NONE_YET && failure.outcome() != Outcome.NOT_APPLIED) {
            effect = Effect.POSSIBLE;
        }
        if (isDone() || !isTransient(failure) || deadlineNs - requests.nowNs() <= PAUSE_NS) {
            giveUp(failure);
            return;
        }
        if (failure instanceof FlotillaException.DeadlineExceeded) {
            attemptNs = Math.min(2 * attemptNs, Limits.MAX_TIMEOUT.toNanos());
        }
        requests.delay(groupId, PAUSE_NS, (nothing, refusal) -> {
            long nowNs = requests.nowNs();
            if (refusal != null) {
                giveUp(Futures.toFlotillaException(refusal));
            } else if (deadlineNs - nowNs <= 0) {
                giveUp(failure);
            } else {
                attempt(nowNs);
            }
        });
    }

    private boolean isTransient(FlotillaException failure) {
        if (failure instanceof FlotillaException.Busy || failure instanceof FlotillaException.UnknownGroup) {
            return effect == Effect.POSSIBLE; // if no attempt can have had an effect, the caller can safely retry
        }
        if (failure instanceof FlotillaException.Stopped || failure instanceof FlotillaException.Unavailable) {
            return requests.canRoute(groupId);
        }
        return failure instanceof FlotillaException.NoLeader
                || failure instanceof FlotillaException.LeadershipLost
                || failure instanceof FlotillaException.DeadlineExceeded;
    }

    /** Fails with an outcome that covers all attempts, not only the last. */
    private void giveUp(FlotillaException last) {
        Outcome outcome = effect == Effect.POSSIBLE ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
        String message = String.valueOf(last.getMessage());
        FlotillaException failure;
        if (last.outcome() == outcome || last.outcome() == Outcome.APPLIED) {
            failure = last;
        } else if (last instanceof FlotillaException.GroupDestroyed) {
            failure = new FlotillaException.GroupDestroyed(outcome, groupId);
        } else if (isTransient(last)) {
            failure = new FlotillaException.DeadlineExceeded(
                    outcome, "no attempt succeeded before the deadline: " + message);
        } else if (last instanceof FlotillaException.Stopped) {
            failure = new FlotillaException.Stopped(outcome, message);
        } else {
            failure = new FlotillaException.Unavailable(outcome, message, last);
        }
        beforeAnswer(failure);
        completeExceptionally(failure);
    }
}

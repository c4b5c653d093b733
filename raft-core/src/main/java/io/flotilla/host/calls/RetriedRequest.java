package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.request.RoutedRequest;
import org.jspecify.annotations.Nullable;

/**
 * The retry policy for a request that is safe to repeat until its deadline.  Every attempt is a new request, because an
 * attempt that has timed out may still be in the log.
 */
public abstract class RetriedRequest<T extends @Nullable Object> extends RetryLoop<T> {

    /** What the attempts so far may have done. */
    public enum Effect {
        /** The request never changes anything. */
        READ_ONLY,
        NONE_YET,
        POSSIBLE
    }

    private Effect effect;
    private boolean mayHaveRunEarlier;
    private long reservedNs;

    protected RetriedRequest(RequestPort requests, long groupId, Effect effect) {
        super(requests, groupId);
        this.effect = effect;
    }

    protected abstract RoutedRequest<T> newAttempt(long timeoutNs);

    /** Uses the last part of the timeout only if an attempt may have been applied. Call it before the start. */
    final void reserveForUnknownOutcome(long ns) {
        reservedNs = ns;
    }

    final boolean hasReservedTime() {
        return reservedNs > 0;
    }

    /** The outcome of the attempts that have failed. */
    final Outcome outcome() {
        return effect == Effect.POSSIBLE ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    /** Whether an attempt before the latest one may have been applied. */
    final boolean mayHaveRunEarlier() {
        return mayHaveRunEarlier;
    }

    @Override
    protected final void attempt(long timeoutNs, long nowNs) {
        offer(nextAttempt(timeoutNs, nowNs));
    }

    /** Returns the next attempt, whose end this object observes. */
    final RoutedRequest<T> nextAttempt(long timeoutNs, long nowNs) {
        mayHaveRunEarlier = effect == Effect.POSSIBLE;
        RoutedRequest<T> attempt = newAttempt(timeoutNs);
        attempt.setSpareNs(spareNs(timeoutNs, nowNs));
        attempt.observe(this);
        return attempt;
    }

    void offer(RoutedRequest<T> attempt) {
        requests.offer(attempt);
    }

    /** Whether a failure that is transient by its type would only occur again. */
    protected boolean isHopeless(FlotillaException failure) {
        return false;
    }

    @Override
    protected final boolean shouldRetry(FlotillaException failure) {
        if (effect == Effect.NONE_YET && failure.outcome() != Outcome.NOT_APPLIED) {
            effect = Effect.POSSIBLE;
        }
        return isTransient(failure)
                && !isHopeless(failure)
                && (effect == Effect.POSSIBLE || remainingNs() > reservedNs);
    }

    private boolean isTransient(FlotillaException failure) {
        if (RetryRules.isHostFailure(failure)
                && (!requests.canRoute(groupId) || RoutingErrors.isLastReplicaDisabled(failure))) {
            return false;
        }
        return effect == Effect.POSSIBLE
                ? RetryRules.isTransientAfterUnknown(failure)
                : RetryRules.isTransient(failure);
    }

    /** Has an outcome that covers all attempts, not only the last. */
    @Override
    protected FlotillaException finalError(FlotillaException last) {
        Outcome outcome = outcome();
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
        return failure;
    }
}

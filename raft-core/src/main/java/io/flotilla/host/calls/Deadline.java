package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The deadline of a call that consists of several requests, and the policy for retrying such a call. Thread safe. */
public final class Deadline {

    private static final long FIRST_PAUSE_NS = 20_000_000L;
    private static final long MAX_PAUSE_NS = 500_000_000L;

    private final RequestPort requests;
    private final long deadlineNs;
    private final IntSupplier pauseFactor;

    public Deadline(RequestPort requests, Duration timeout) {
        this(requests, timeout, () -> 1);
    }

    /** @param pauseFactor see {@link CallPacer#pauseFactor} */
    public Deadline(RequestPort requests, Duration timeout, IntSupplier pauseFactor) {
        this.pauseFactor = pauseFactor;
        this.requests = requests;
        this.deadlineNs = requests.nowNs() + Request.timeoutNs(timeout);
    }

    public Duration remaining() {
        return Duration.ofNanos(Math.max(0, deadlineNs - requests.nowNs()));
    }

    /** The remaining time, but at most {@code limit}. */
    public Duration atMost(Duration limit) {
        Duration left = remaining();
        return left.compareTo(limit) < 0 ? left : limit;
    }

    /** The remaining time, but at most {@link RequestPort#attemptTimeoutNs}. */
    public Duration step() {
        return atMost(Duration.ofNanos(requests.attemptTimeoutNs()));
    }

    /** An error that {@link #retry} treats as temporary, and reports at the deadline. */
    public static FlotillaException notYet(String reason) {
        return new FlotillaException.Busy(reason);
    }

    /**
     * Repeats an idempotent call until it succeeds, fails permanently, or the deadline passes.
     *
     * @param action names the call in the timeout's message
     * @param outcome the outcome to report if the retries end without an answer
     */
    public <T extends @Nullable Object> CompletableFuture<T> retry(
            String action, Outcome outcome, Supplier<CompletableFuture<T>> call) {
        FlotillaException refusal = requests.refusal(remaining().toNanos());
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        return new Retries<>(requests, pauseFactor, action, outcome, call)
                .start(remaining().toNanos());
    }

    private static final class Retries<T extends @Nullable Object> extends RetryLoop<T> {
        private static final int MAX_DOUBLINGS = 5;

        private final IntSupplier pauseFactor;
        private final String action;
        private final Outcome outcome;
        private final Supplier<CompletableFuture<T>> call;
        private @Nullable String reason;
        private @Nullable FlotillaException lastAttempt;

        Retries(
                RequestPort requests,
                IntSupplier pauseFactor,
                String action,
                Outcome outcome,
                Supplier<CompletableFuture<T>> call) {
            super(requests, 0);
            this.pauseFactor = pauseFactor;
            this.action = action;
            this.outcome = outcome;
            this.call = call;
        }

        @Override
        protected void attempt(long timeoutNs, long nowNs) {
            var unused = CompletableFuture.completedFuture(call)
                    .thenCompose(Supplier::get)
                    .whenComplete(this::onDone);
        }

        @Override
        protected long pauseNs(int earlierFailures) {
            long pauseNs = Math.min(FIRST_PAUSE_NS << Math.min(earlierFailures, MAX_DOUBLINGS), MAX_PAUSE_NS);
            // A longer pause than the remaining time would end the call before its deadline.
            return Math.max(pauseNs, Math.min(pauseNs * pauseFactor.getAsInt(), remainingNs() - pauseNs));
        }

        @Override
        protected boolean shouldRetry(FlotillaException failure) {
            lastAttempt = failure;
            // An attempt that the deadline cut short says less than the attempt before it.
            if (reason == null || remainingNs() > MAX_PAUSE_NS) {
                reason = failure.getMessage();
            }
            return !RetryRules.isPermanent(failure) && requests.refusal(1) == null;
        }

        @Override
        protected FlotillaException finalError(FlotillaException last) {
            if (RetryRules.isPermanent(last)) {
                return last;
            }
            FlotillaException refusal = last.equals(lastAttempt) ? requests.refusal(1) : last;
            if (refusal == null) {
                return new FlotillaException.DeadlineExceeded(outcome, action + " timed out: " + reason);
            }
            String message = action + " was abandoned: " + refusal.getMessage();
            return refusal instanceof FlotillaException.Stopped
                    ? new FlotillaException.Stopped(outcome, message)
                    : new FlotillaException.Unavailable(outcome, message, refusal);
        }
    }
}

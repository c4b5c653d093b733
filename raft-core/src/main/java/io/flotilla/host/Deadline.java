package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The deadline of a call that consists of several requests, and the loop that retries such a call. Thread safe. */
public final class Deadline {
    /** The timeout of a request to a host that may never answer. */
    public static final Duration STEP = Duration.ofSeconds(2);

    private static final long FIRST_PAUSE_NS = 20_000_000L;
    private static final long MAX_PAUSE_NS = 500_000_000L;

    private final RequestIntake requests;
    private final long deadlineNs;

    public Deadline(RequestIntake requests, Duration timeout) {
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

    /** The remaining time, but at most {@link #STEP}. */
    public Duration step() {
        return atMost(STEP);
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
        Retries<T> retries = new Retries<>(action, outcome, call);
        retries.attempt();
        return retries.result;
    }

    private final class Retries<T extends @Nullable Object> {
        final CompletableFuture<T> result = new CallerFuture<>();
        private final String action;
        private final Outcome outcome;
        private final Supplier<CompletableFuture<T>> call;
        private long pauseNs = FIRST_PAUSE_NS;
        private @Nullable String reason;

        Retries(String action, Outcome outcome, Supplier<CompletableFuture<T>> call) {
            this.action = action;
            this.outcome = outcome;
            this.call = call;
        }

        void attempt() {
            var unused = CompletableFuture.completedFuture(call)
                    .thenCompose(Supplier::get)
                    .whenComplete((value, cause) -> {
                        if (cause == null) {
                            result.complete(value);
                        } else {
                            onFailure(Futures.toFlotillaException(cause));
                        }
                    });
        }

        private void onFailure(FlotillaException failure) {
            // An attempt that the deadline cut short says less than the attempt before it.
            if (reason == null || remaining().toNanos() > MAX_PAUSE_NS) {
                reason = failure.getMessage();
            }
            FlotillaException hostFailure = requests.refusal(1);
            if (failure instanceof FlotillaException.InvalidRequest
                    || failure instanceof FlotillaException.GroupDestroyed
                    || failure instanceof FlotillaException.Unsupported) {
                result.completeExceptionally(failure);
            } else if (hostFailure != null) {
                abandon(hostFailure);
            } else if (result.isDone() || remaining().toNanos() <= pauseNs) {
                result.completeExceptionally(
                        new FlotillaException.DeadlineExceeded(outcome, action + " timed out: " + reason));
            } else {
                requests.delay(0, pauseNs, (nothing, refusal) -> {
                    pauseNs = Math.min(2 * pauseNs, MAX_PAUSE_NS);
                    if (refusal == null) {
                        attempt();
                    } else {
                        abandon(refusal);
                    }
                });
            }
        }

        private void abandon(Throwable cause) {
            String message = action + " was abandoned: " + cause.getMessage();
            result.completeExceptionally(
                    cause instanceof FlotillaException.Stopped
                            ? new FlotillaException.Stopped(outcome, message)
                            : new FlotillaException.Unavailable(outcome, message, cause));
        }
    }
}

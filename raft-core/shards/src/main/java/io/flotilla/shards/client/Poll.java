package io.flotilla.shards.client;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.request.CallerFuture;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Repeats an attempt until a deadline, for as long as it fails because a group does not answer or is not there yet. */
public record Poll(ShardScheduler scheduler, long deadlineMs) {
    private static final long PAUSE_MS = 100;
    private static final long ATTEMPT_MS = 5_000;

    public static Poll within(ShardScheduler scheduler, Duration timeout) {
        return new Poll(scheduler, scheduler.nowMs() + millisOf(timeout));
    }

    /** Throws {@code InvalidRequest} unless the timeout is positive. It is capped at one day. */
    public static long millisOf(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new FlotillaException.InvalidRequest("a timeout must be positive, not " + timeout);
        }
        return Math.max(1, (timeout.compareTo(Duration.ofDays(1)) > 0 ? Duration.ofDays(1) : timeout).toMillis());
    }

    Duration left() {
        return Duration.ofMillis(Math.max(1, deadlineMs - scheduler.nowMs()));
    }

    /** Whether the remaining time may be too short to repeat the work that began at {@code startMs}. */
    boolean isTooShortAfter(long startMs) {
        return left().toMillis() <= 2 * (scheduler.nowMs() - startMs) + 1;
    }

    /**
     * @param outcome that of the failure at the deadline
     * @param attempt gets its timeout
     */
    public <T> CompletableFuture<T> until(Outcome outcome, Function<Duration, CompletableFuture<T>> attempt) {
        CompletableFuture<T> result = new CallerFuture<>();
        run(outcome, attempt, result, null);
        return result;
    }

    private <T> void run(
            Outcome outcome,
            Function<Duration, CompletableFuture<T>> attempt,
            CompletableFuture<T> result,
            @Nullable Throwable previous) {
        var unused = CompletableFuture.completedFuture(Duration.ofMillis(Math.min(ATTEMPT_MS, left().toMillis())))
                .thenCompose(attempt)
                .whenComplete((value, failure) -> {
                    if (failure == null) {
                        Threads.complete(result, value);
                    } else if (!Failures.isUnanswered(failure)) {
                        Threads.fail(result, Failures.cause(failure));
                    } else if (result.isDone() || scheduler.nowMs() + PAUSE_MS >= deadlineMs) {
                        // The deadline cuts the last attempt short, so the one before knows the obstacle.
                        String obstacle = Failures.describe(previous == null ? failure : previous);
                        Threads.fail(result, new FlotillaException.DeadlineExceeded(outcome, obstacle));
                    } else {
                        scheduler.schedule(PAUSE_MS, () -> run(outcome, attempt, result, failure));
                    }
                });
    }
}

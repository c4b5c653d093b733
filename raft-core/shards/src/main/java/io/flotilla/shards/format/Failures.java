package io.flotilla.shards.format;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.shards.MatchPage;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates, classifies and describes the failures of calls. */
public final class Failures {
    private static final int MAX_REASON_CHARS = 300;

    private Failures() {}

    /** Truncates a text from the application. */
    public static String shorten(String reason) {
        return shorten(reason, MAX_REASON_CHARS);
    }

    public static String shorten(String reason, int maxChars) {
        return reason.substring(0, Math.min(reason.length(), maxChars));
    }

    /** @param remedy the call that continues after the key */
    public static String describeFailedKey(MatchPage.Failure failure, String remedy) {
        return "the query of key " + RowKeys.describe(failure.key()) + " has failed: " + failure.reason()
                + "; repair that key, or continue after it with " + remedy;
    }

    /** Returns the page, or throws for its first failure. */
    public static <R> MatchPage<R> requireNone(MatchPage<R> page, String remedy) {
        if (!page.failures().isEmpty()) {
            throw FlotillaException.LookupFailed.remote(
                    describeFailedKey(page.failures().get(0), remedy));
        }
        return page;
    }

    /** Waits for a future on a caller's thread, and throws its own failure. An interrupt stays set. */
    public static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new CompletionException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the thread was interrupted");
        }
    }

    /**
     * The failure of work that cannot continue yet. {@link #isUnanswered} cannot tell it from an outage, so every loop
     * that retries after an outage also retries after this failure.
     */
    public static FlotillaException retryLater(String reason) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, reason, null);
    }

    /** Whether a group did not answer, so that another group or a later attempt might. */
    public static boolean isUnanswered(Throwable failure) {
        Throwable cause = cause(failure);
        return cause instanceof FlotillaException.UnknownGroup
                || cause instanceof FlotillaException.GroupDestroyed
                || cause instanceof FlotillaException.NoLeader
                || cause instanceof FlotillaException.NotLeader
                || cause instanceof FlotillaException.LeadershipLost
                || cause instanceof FlotillaException.SessionExpired
                || cause instanceof FlotillaException.DeadlineExceeded
                || cause instanceof FlotillaException.Unavailable;
    }

    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    public static String describe(Throwable failure) {
        Throwable cause = cause(failure);
        if (cause instanceof FlotillaException.UnknownGroup) {
            // The engine's remedy is for a bare host.
            return "the group is being created, or no server that answers runs it";
        }
        return cause instanceof FlotillaException ? String.valueOf(cause.getMessage()) : cause.toString();
    }

    /** Runs a call, and turns the refusal of its arguments into a failed future. */
    public static <T extends @Nullable Object> CompletableFuture<T> checked(Supplier<CompletableFuture<T>> call) {
        try {
            return call.get();
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}

package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Blocking waits that throw only {@link FlotillaException}. An interrupt is {@code Stopped}, and its flag stays set.
 */
final class Await {
    private Await() {}

    static <T extends @Nullable Object> T get(CompletableFuture<T> future) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            throw interrupted();
        } catch (ExecutionException e) {
            throw unwrap(e);
        }
    }

    static void pause(Duration time) {
        try {
            Thread.sleep(time.toMillis());
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    static FlotillaException unwrap(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause instanceof FlotillaException known
                ? known
                : new FlotillaException.Unavailable(Outcome.UNKNOWN, String.valueOf(cause), cause);
    }

    /** Whether the same call may succeed later, or on another server. */
    static boolean isTransient(FlotillaException failure) {
        return !(failure instanceof FlotillaException.InvalidRequest
                || failure instanceof FlotillaException.PermissionDenied
                || failure instanceof FlotillaException.Unsupported
                || failure instanceof FlotillaException.GroupDestroyed
                || failure instanceof FlotillaException.WouldDeadlock
                || Thread.currentThread().isInterrupted());
    }

    private static FlotillaException interrupted() {
        Thread.currentThread().interrupt();
        return new FlotillaException.Stopped(Outcome.UNKNOWN, "the wait was interrupted");
    }
}

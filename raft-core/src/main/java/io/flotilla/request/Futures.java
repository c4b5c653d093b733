package io.flotilla.request;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chains futures so that callers see a {@link FlotillaException} itself, not wrapped in a {@code CompletionException}.
 */
public final class Futures {
    private Futures() {}

    public static <A extends @Nullable Object, B extends @Nullable Object> CompletableFuture<B> map(
            CompletableFuture<A> source, Function<A, B> function) {
        return relay(source.thenApply(function), new CallerFuture<>());
    }

    public static <A extends @Nullable Object, B extends @Nullable Object> CompletableFuture<B> then(
            CompletableFuture<A> source, Function<A, CompletableFuture<B>> next) {
        return relay(source.thenCompose(next), new CallerFuture<>());
    }

    /** Completes {@code target} with the outcome of {@code source}, and returns {@code target}. */
    public static <T extends @Nullable Object> CompletableFuture<T> relay(
            CompletableFuture<T> source, CompletableFuture<T> target) {
        var unused = source.whenComplete((value, cause) -> {
            if (cause == null) {
                target.complete(value);
            } else {
                target.completeExceptionally(toFlotillaException(cause));
            }
        });
        return target;
    }

    /** Returns the call's future, or a failed one if the call throws a {@link FlotillaException}. */
    public static <T extends @Nullable Object> CompletableFuture<T> catchIntoFuture(
            Supplier<CompletableFuture<T>> call) {
        try {
            return call.get();
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Unwraps a failure. Anything unexpected, such as a malformed answer of a peer, has an unknown outcome. */
    public static FlotillaException toFlotillaException(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof FlotillaException known
                ? known
                : new FlotillaException.Unavailable(Outcome.UNKNOWN, "the request failed: " + cause, cause);
    }

    /** Completes when all futures have completed, whether or not they failed. */
    public static CompletableFuture<@Nullable Void> allSettled(Collection<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .handle((all, failure) -> null);
    }
}

package io.flotilla.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The future of a call that makes further calls, one at a time. Cancelling it cancels the current one, so that a
 * cancellation reaches the router through every layer. Thread safe.
 */
public class CancellingFuture<T extends @Nullable Object> extends CallerFuture<T> {
    /** Null once this future is complete, because a step retains its payload. */
    private volatile @Nullable Future<?> step;

    /** As {@code call.thenApply(function)}, but cancelling the result cancels the call. */
    public static <A extends @Nullable Object, B extends @Nullable Object> CompletableFuture<B> map(
            CompletableFuture<A> call, Function<A, B> function) {
        return of(call, call.thenApply(function));
    }

    /** Returns a future with the outcome of {@code stage}, which depends on {@code call}. */
    public static <T extends @Nullable Object> CompletableFuture<T> of(Future<?> call, CompletableFuture<T> stage) {
        CancellingFuture<T> result = new CancellingFuture<>();
        result.setStep(call);
        var _ = stage.whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /**
     * Sets the call for which this one waits, and cancels it if this one is cancelled already. Call it before the
     * step's end can start the next.
     *
     * @param call must have no other caller
     */
    public final void setStep(Future<?> call) {
        step = call;
        if (isCancelled()) {
            call.cancel(false);
        }
    }

    @Override
    public final boolean cancel(boolean mayInterruptIfRunning) {
        boolean cancelled = super.cancel(mayInterruptIfRunning);
        Future<?> current = step;
        if (cancelled && current != null) {
            step = null;
            current.cancel(false);
        }
        return cancelled;
    }

    @Override
    public final boolean complete(@Nullable T value) {
        boolean first = super.complete(value);
        releaseStep(first);
        return first;
    }

    @Override
    public final boolean completeExceptionally(Throwable cause) {
        boolean first = super.completeExceptionally(cause);
        releaseStep(first);
        return first;
    }

    /** A completion that has lost against a cancellation must leave the step to that. */
    private void releaseStep(boolean hasCompleted) {
        if (hasCompleted) {
            step = null;
        }
    }
}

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

    private volatile boolean isCancelling;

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
        if (isCancelling) {
            call.cancel(false);
        }
    }

    /** Cancels the step first, because the caller's callbacks run in here, and may block. */
    @Override
    public final boolean cancel(boolean mayInterruptIfRunning) {
        if (!isDone()) {
            isCancelling = true;
            Future<?> current = step;
            if (current != null) {
                current.cancel(false);
            }
            step = null;
        }
        return super.cancel(mayInterruptIfRunning);
    }

    @Override
    public final boolean complete(@Nullable T value) {
        return releaseStepIf(!isCancelling && super.complete(value));
    }

    /** Ignores the failure of a step that is being cancelled. */
    @Override
    public final boolean completeExceptionally(Throwable cause) {
        return releaseStepIf(!isCancelling && super.completeExceptionally(cause));
    }

    /** A completion that loses against a cancellation must leave the step to that. */
    private boolean releaseStepIf(boolean hasCompleted) {
        if (hasCompleted) {
            step = null;
        }
        return hasCompleted;
    }
}

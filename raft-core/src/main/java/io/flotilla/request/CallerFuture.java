package io.flotilla.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future that throws if an engine thread waits for it, because that could deadlock. Futures derived from it do the
 * same.
 */
public class CallerFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    /** A completion callback that, unlike a dependent stage, allocates nothing. */
    @FunctionalInterface
    public interface Observer<T extends @Nullable Object> {
        void onDone(@Nullable T value, @Nullable Throwable cause);
    }

    /**
     * Whether the engine has delivered a result. {@code isDone} cannot tell, because callers may complete their
     * future.
     */
    private boolean answered;

    private @Nullable Observer<? super T> observer;

    /** Sets the only observer. Call this before the future is shared with another thread. */
    public final void observe(@Nullable Observer<? super T> only) {
        observer = only;
    }

    /**
     * Whether this future is cancelled, or the call that observes it as one of its attempts. Such a request must not be
     * sent. The thread that owns it fails it instead, so that its call ends as after any other failure.
     */
    public boolean isWithdrawn() {
        return isCancelled() || (observer instanceof CallerFuture<?> call && call.isCancelled());
    }

    @Override
    public boolean complete(@Nullable T value) {
        boolean first = super.complete(value);
        if (first && observer != null) {
            observer.onDone(value, null);
        }
        return first;
    }

    @Override
    public boolean completeExceptionally(Throwable cause) {
        boolean first = super.completeExceptionally(cause);
        if (first && observer != null) {
            observer.onDone(null, cause);
        }
        return first;
    }

    /**
     * Delivers the engine's result. It is dropped if the future is already complete, for example after a timeout.
     *
     * @throws IllegalStateException on a second call, which means that an entry was applied twice or the result
     *     belongs to another request
     */
    public final void answer(@Nullable T value) {
        if (answered) {
            throw new IllegalStateException("request completed twice: " + value);
        }
        answered = true;
        complete(value);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkForDeadlock();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        checkForDeadlock();
        return super.get(timeout, unit);
    }

    @Override
    public T join() {
        checkForDeadlock();
        return super.join();
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        return new CallerFuture<>();
    }

    private void checkForDeadlock() {
        if (!isDone()) {
            EngineThreads.requireNonEngineThread("waiting for a future");
        }
    }
}

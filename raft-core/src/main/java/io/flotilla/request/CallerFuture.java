package io.flotilla.request;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future that refuses to be waited for where waiting could be for itself: on an engine thread, before it is settled. Futures
 * derived from it do the same.
 */
public class CallerFuture<T extends @Nullable Object> extends CompletableFuture<T> {
    /** A completion callback that, unlike a dependent stage, allocates nothing. */
    @FunctionalInterface
    public interface Observer<T extends @Nullable Object> {
        void onDone(@Nullable T value, @Nullable Throwable cause);
    }

    /** The engine has had its result; callers may settle their future themselves, which says nothing about the engine. */
    private boolean answered;

    private @Nullable Observer<? super T> observer;

    /** Sets the only observer. Call this before the future is shared with another thread. */
    public final void observe(Observer<? super T> only) {
        observer = only;
    }

    @Override
    public final boolean complete(@Nullable T value) {
        boolean first = super.complete(value);
        if (first && observer != null) {
            observer.onDone(value, null);
        }
        return first;
    }

    @Override
    public final boolean completeExceptionally(Throwable cause) {
        boolean first = super.completeExceptionally(cause);
        if (first && observer != null) {
            observer.onDone(null, cause);
        }
        return first;
    }

    /**
     * What was asked for has happened, with this result. A caller who was told something else before, such as that the deadline has passed, does not hear of it.
     *
     * @throws IllegalStateException if it has happened before: then an entry was applied twice, or this result belongs to another caller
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
        requireOutside();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        requireOutside();
        return super.get(timeout, unit);
    }

    @Override
    public T join() {
        requireOutside();
        return super.join();
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        return new CallerFuture<>();
    }

    private void requireOutside() {
        if (!isDone()) {
            EngineThreads.requireOutside("waiting for a future");
        }
    }
}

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
    /** The engine has had its result; callers may settle their future themselves, which says nothing about the engine. */
    private boolean answered;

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

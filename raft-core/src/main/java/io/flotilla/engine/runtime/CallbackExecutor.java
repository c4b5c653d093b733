package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.replica.Completions;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Request;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks that may call user code, such as completing futures, on the configured executor or the apply threads. They
 * run on the step worker only if that is configured. Owned by the step worker, which buffers tasks while the apply
 * queue is full. After {@link #end}, any thread may call it, and nothing is buffered.
 */
public final class CallbackExecutor {
    private final Completions completions;
    private final ApplyPool applyPool;
    private final boolean applyWithStep;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    /** Why the worker has stopped; null while it runs. */
    private volatile @Nullable FlotillaException ended;

    public CallbackExecutor(Completions completions, ApplyPool applyPool, boolean applyWithStep) {
        this.completions = completions;
        this.applyPool = applyPool;
        this.applyWithStep = applyWithStep;
    }

    public void run(Runnable work) {
        if (completions.trySubmit(work)) {
            return;
        }
        if (applyWithStep) {
            work.run();
        } else {
            runOnPool(work);
        }
    }

    /** Releases the memory permit of a request, and fails it. */
    public void fail(Request request, FlotillaException cause) {
        request.future().releasePermit();
        run(() -> request.future().completeExceptionally(cause));
    }

    /** Runs {@code work} on an apply thread. */
    public void runOnPool(Runnable work) {
        FlotillaException cause = ended;
        if (cause != null) {
            if (!applyPool.offer(work)) {
                ApplyPool.abandon(work, cause);
            }
        } else if (!waiting.isEmpty() || !applyPool.offer(work)) {
            waiting.add(work);
        }
    }

    /** Submits the buffered tasks again. */
    public void resubmitBuffered() {
        while (!waiting.isEmpty() && applyPool.offer(waiting.getFirst())) {
            waiting.removeFirst();
        }
    }

    /** The number of buffered tasks. */
    public int bufferedCount() {
        return waiting.size();
    }

    /**
     * Called when the worker has stopped, so nothing will be retried. Answers the callers of buffered and later tasks.
     */
    public void end(FlotillaException cause) {
        ended = cause;
        List<Runnable> buffered = List.copyOf(waiting);
        waiting.clear();
        buffered.forEach(work -> ApplyPool.abandon(work, cause));
    }

    /**
     * Returns a future that completes with the result of {@code done}. The owning worker must complete {@code done}
     * later. Thread safe.
     */
    public <T extends @Nullable Object> CompletableFuture<T> relay(CompletableFuture<T> done) {
        CompletableFuture<T> result = new CallerFuture<>();
        var unused = done.whenComplete((value, cause) -> {
            if (cause != null) {
                result.completeExceptionally(cause);
            } else {
                run(() -> result.complete(value));
            }
        });
        return result;
    }
}

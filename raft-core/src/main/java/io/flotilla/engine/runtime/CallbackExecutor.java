package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.replica.Completions;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Request;
import io.flotilla.request.Run;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs a step worker's tasks that may call user code. Futures complete on the configured executor or the callback
 * threads, which run no state machine, so a timeout is never late because of one. They complete on the step worker only
 * if that is configured. Owned by the step worker, which buffers tasks until {@link #flush}. After
 * {@link #end}, any thread may call it, and nothing is buffered.
 */
public final class CallbackExecutor {
    private final Completions completions;
    private final BufferedPool applyPool;
    private final BufferedPool callbackPool;
    private final boolean applyWithStep;

    /** Why the worker has stopped; null while it runs. */
    private volatile @Nullable FlotillaException ended;

    public CallbackExecutor(Completions completions, TaskPool applyPool, TaskPool callbackPool, boolean applyWithStep) {
        this.completions = completions;
        this.applyPool = new BufferedPool(applyPool);
        this.callbackPool = new BufferedPool(callbackPool);
        this.applyWithStep = applyWithStep;
    }

    public void run(Runnable work) {
        if (completions.trySubmit(work)) {
            return;
        }
        if (applyWithStep) {
            work.run();
        } else {
            callbackPool.submit(work);
        }
    }

    /** Runs {@code work}, which passes a result to {@code request}. A remote caller's request gets it at once. */
    public void deliver(Request request, Runnable work) {
        if (request.future().isForRemoteCaller()) {
            work.run();
        } else {
            run(work);
        }
    }

    /** Runs a further task beside one of {@link #run}, on any thread. It may be dropped. */
    public void tryRunBeside(Runnable work) {
        if (!completions.trySubmit(work) && !applyWithStep) {
            callbackPool.pool.offer(work);
        }
    }

    /** Releases the memory permit of a request, and fails it. Each command of a run gets a task of its own. */
    public void fail(Request request, FlotillaException cause) {
        Run run = request.future().run();
        if (run != null) {
            run.takeParts().forEach(part -> fail(part, cause));
            return;
        }
        request.future().releasePermit();
        run(() -> request.future().completeExceptionally(cause));
    }

    /** Runs {@code work} on an apply thread. */
    public void runOnPool(Runnable work) {
        applyPool.submit(work);
    }

    /** Hands the buffered tasks to the pools, as far as their queues have room. */
    public void flush() {
        applyPool.flush();
        callbackPool.flush();
    }

    /** The number of buffered tasks. */
    public int bufferedCount() {
        return applyPool.waiting.size() + callbackPool.waiting.size();
    }

    /**
     * Called when the worker has stopped, so nothing will be retried. Answers the callers of buffered and later tasks.
     */
    public void end(FlotillaException cause) {
        ended = cause;
        applyPool.abandon(cause);
        callbackPool.abandon(cause);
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

    /** A pool, and the tasks that are not in its queue yet. */
    private final class BufferedPool {
        private final TaskPool pool;
        private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

        BufferedPool(TaskPool pool) {
            this.pool = pool;
        }

        void submit(Runnable work) {
            FlotillaException cause = ended;
            if (cause != null) {
                if (!pool.offer(work)) {
                    TaskPool.abandon(work, cause);
                }
            } else {
                waiting.add(work);
            }
        }

        void flush() {
            pool.offerAll(waiting);
        }

        void abandon(FlotillaException cause) {
            List<Runnable> buffered = List.copyOf(waiting);
            waiting.clear();
            buffered.forEach(work -> TaskPool.abandon(work, cause));
        }
    }
}

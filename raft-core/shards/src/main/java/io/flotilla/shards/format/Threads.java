package io.flotilla.shards.format;

import io.flotilla.request.CallerFuture;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.OutOfMemoryExit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The threads of the system's scheduler. They are daemons, and end when they are idle. */
public final class Threads {
    private static final int MAX_CALLBACK_THREADS = 256;
    private static final long IDLE_SECONDS = 10;

    private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1, TimerThread::new);

    private static final ThreadPoolExecutor CALLBACKS = new ThreadPoolExecutor(
            MAX_CALLBACK_THREADS,
            MAX_CALLBACK_THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
                Thread thread = new Thread(task, "flotilla-shards-callback");
                thread.setDaemon(true);
                return thread;
            });

    static {
        TIMER.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
        CALLBACKS.allowCoreThreadTimeOut(true);
    }

    private static final class TimerThread extends Thread {
        TimerThread(Runnable task) {
            super(task, "flotilla-shards-timer");
            setDaemon(true);
        }
    }

    private Threads() {}

    public static void schedule(long delayMs, Runnable task) {
        var unused = TIMER.schedule(() -> runOrExit(task), delayMs, TimeUnit.MILLISECONDS);
    }

    /** The executor would hide the error, and the work that the task continues would stop unnoticed. */
    private static void runOrExit(Runnable task) {
        try {
            task.run();
        } catch (OutOfMemoryError e) {
            OutOfMemoryExit.check(e);
            throw e;
        }
    }

    /** Completes a future that a caller can see. The timer thread keeps all deadlines, so it runs no callback. */
    public static <T extends @Nullable Object> void complete(CompletableFuture<T> future, T value) {
        leaveTimer(() -> future.complete(value));
    }

    /** As {@link #complete}, with a failure. */
    public static void fail(CompletableFuture<?> future, Throwable failure) {
        leaveTimer(() -> future.completeExceptionally(failure));
    }

    /**
     * Returns a future that gets the outcome of {@code source} in a task of its own. Cancelling it cancels the source.
     */
    public static <T extends @Nullable Object> CompletableFuture<T> handOver(
            CompletableFuture<T> source, Executor executor) {
        if (source.isDone()) {
            return source;
        }
        CancellingFuture<T> result = new CancellingFuture<>();
        result.setStep(source);
        var unused = source.whenComplete((value, failure) -> {
            Runnable completion =
                    failure == null ? () -> result.complete(value) : () -> result.completeExceptionally(failure);
            try {
                executor.execute(completion);
            } catch (RuntimeException e) {
                completion.run(); // no future may stay incomplete
            }
        });
        return result;
    }

    /** Returns a future that throws if an engine thread waits for it. Cancelling it cancels the source. */
    public static <T extends @Nullable Object> CompletableFuture<T> guarded(CompletableFuture<T> source) {
        return source instanceof CallerFuture ? source : handOver(source, Runnable::run);
    }

    /** Runs a task that may block: on this thread, unless that is the timer thread. */
    public static void leaveTimer(Runnable task) {
        if (Thread.currentThread() instanceof TimerThread) {
            CALLBACKS.execute(task);
        } else {
            task.run();
        }
    }
}

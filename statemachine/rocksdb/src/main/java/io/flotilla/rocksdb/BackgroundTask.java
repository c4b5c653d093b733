package io.flotilla.rocksdb;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One database's work for threads that all databases share. A stalled database can occupy those threads, so a caller
 * that needs the result does the work itself, and never waits for the queue. Thread safe.
 */
final class BackgroundTask {
    private static final long IDLE_SECONDS = 10;

    private final Executor executor;
    private final Runnable work;
    private final AtomicBoolean queued = new AtomicBoolean();

    BackgroundTask(Executor executor, Runnable work) {
        this.executor = executor;
        this.work = work;
    }

    /** Idle threads end, so the pool needs no shutdown, and still serves a database that outlives its stores. */
    static Executor newPool(String name, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), daemons(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    static ThreadFactory daemons(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** Queues the work, unless it is in the queue already. */
    void schedule() {
        if (queued.compareAndSet(false, true)) {
            try {
                executor.execute(() -> {
                    queued.set(false);
                    work.run();
                });
            } catch (OutOfMemoryError e) {
                queued.set(false); // no thread could start, so the caller that needs the result does the work
            }
        }
    }
}

package io.flotilla.spring;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The threads that complete futures, so that a callback that blocks stops no apply thread and no event loop. The bean
 * is not an {@code Executor} itself, because Spring Boot would then omit the application's task executor.
 */
final class CallbackThreads implements AutoCloseable {
    private static final int MAX_THREADS = 64;
    private static final long IDLE_SECONDS = 10;

    private final ThreadPoolExecutor pool;

    /** @param loader the application's, which becomes the context class loader of each thread */
    CallbackThreads(@Nullable ClassLoader loader) {
        AtomicInteger count = new AtomicInteger();
        // The queue has no limit, because the engine runs a rejected task on its own threads.
        pool = new ThreadPoolExecutor(
                MAX_THREADS, MAX_THREADS, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "flotilla-completion-" + count.incrementAndGet());
                    thread.setDaemon(true);
                    thread.setContextClassLoader(loader);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
    }

    Executor executor() {
        return pool;
    }

    /** The queued tasks still run, so that no future stays incomplete. */
    @Override
    public void close() {
        pool.shutdown();
    }
}

package io.flotilla.spring;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pool in which a task that blocks holds only its own thread. A callback may wait for a future whose completion is
 * queued behind it, so any fixed number of threads could deadlock. A burst of short tasks adds no thread.
 */
final class GrowingPool extends ThreadPoolExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(GrowingPool.class);

    private static final int MIN_THREADS = 16;
    private static final int WARN_AT_THREADS = 1_024;
    private static final long IDLE_SECONDS = 10;
    /** A task that has run for this long counts as blocked. */
    private static final long BLOCKED_NS = 25_000_000;

    private final Map<Thread, Long> startsNs = new ConcurrentHashMap<>();
    private final ScheduledExecutorService watcher;

    /** The queue has no limit, because the engine runs a rejected task on its own threads. */
    GrowingPool(String prefix, @Nullable ClassLoader loader) {
        super(
                MIN_THREADS,
                Integer.MAX_VALUE,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                daemons(prefix, loader));
        allowCoreThreadTimeOut(true);
        watcher = new ScheduledThreadPoolExecutor(1, daemons(prefix + "watcher-", loader));
        var unused = watcher.scheduleWithFixedDelay(this::resize, BLOCKED_NS, BLOCKED_NS, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void beforeExecute(Thread thread, Runnable task) {
        startsNs.put(thread, System.nanoTime());
    }

    @Override
    protected void afterExecute(Runnable task, @Nullable Throwable failure) {
        startsNs.remove(Thread.currentThread());
    }

    @Override
    protected void terminated() {
        watcher.shutdown();
    }

    /** Allows a free thread for each blocked one, so the pool doubles while all its threads block. */
    private void resize() {
        long nowNs = System.nanoTime();
        int blocked = (int) startsNs.values().stream()
                .filter(startNs -> nowNs - startNs >= BLOCKED_NS)
                .count();
        int threads = MIN_THREADS + 2 * blocked;
        if (threads >= WARN_AT_THREADS && getCorePoolSize() < WARN_AT_THREADS) {
            LOG.warn("{} callbacks block, and each holds a thread; use thenCompose in place of join", blocked);
        }
        try {
            setCorePoolSize(threads);
            if (!getQueue().isEmpty()) {
                prestartAllCoreThreads(); // an earlier start may have failed
            }
        } catch (OutOfMemoryError e) { // it would end the periodic checks
            LOG.debug("no further thread for callbacks can be started", e);
        }
    }

    private static ThreadFactory daemons(String prefix, @Nullable ClassLoader loader) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, prefix + count.incrementAndGet());
            thread.setDaemon(true);
            thread.setContextClassLoader(loader);
            return thread;
        };
    }
}

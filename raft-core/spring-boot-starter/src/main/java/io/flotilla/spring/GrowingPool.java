package io.flotilla.spring;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pool that doubles its workers while tasks wait too long. A callback may wait for a future whose completion is
 * queued behind it, so any fixed number of threads could deadlock. A worker ends when the queue is empty. Thread safe.
 */
final class GrowingPool implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(GrowingPool.class);

    /** How many workers may start between two checks, beyond those that were busy at the last one. */
    private static final int SPARE_WORKERS = 16;

    private static final int WARN_AT_WORKERS = 1_024;
    private static final long MAX_WAIT_NS = 25_000_000;
    private static final long IDLE_MS = 2_000;

    private record Queued(Runnable task, long sinceNs) {}

    /** Reuses the most recent thread first, so that light traffic keeps few threads alive. */
    private final ExecutorService threads;

    private final ScheduledExecutorService watcher;

    // Guarded by this. The queue has no limit, because the engine runs a rejected task on its own threads.
    private final ArrayDeque<Queued> queue = new ArrayDeque<>();
    private int workers;
    private int limit = SPARE_WORKERS;
    private boolean closed;

    GrowingPool(String prefix, @Nullable ClassLoader loader) {
        threads = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                IDLE_MS,
                TimeUnit.MILLISECONDS,
                new SynchronousQueue<>(),
                daemons(prefix, loader));
        watcher = new ScheduledThreadPoolExecutor(1, daemons(prefix + "watcher-", loader));
        var unused = watcher.scheduleWithFixedDelay(this::check, MAX_WAIT_NS, MAX_WAIT_NS, TimeUnit.NANOSECONDS);
    }

    @Override
    public synchronized void execute(Runnable task) {
        if (closed) {
            throw new RejectedExecutionException("the application context is closed");
        }
        queue.addLast(new Queued(task, System.nanoTime()));
        startWorkers(1);
    }

    /** Rejects further tasks. The queued ones still run. */
    synchronized void shutdown() {
        closed = true;
    }

    private synchronized void check() {
        Queued oldest = queue.peekFirst();
        if (oldest == null && closed) {
            watcher.shutdown();
            threads.shutdown();
            return;
        }
        boolean isLate = oldest != null && System.nanoTime() - oldest.sinceNs >= MAX_WAIT_NS;
        int before = workers;
        limit = (isLate ? 2 * workers : workers) + SPARE_WORKERS;
        startWorkers(isLate ? queue.size() : 0);
        if (before < WARN_AT_WORKERS && workers >= WARN_AT_WORKERS) {
            LOG.warn("{} threads run callbacks that block; use thenCompose in place of join", workers);
        }
    }

    private void startWorkers(int wanted) {
        try {
            for (int i = 0; i < wanted && workers < limit; i++) {
                threads.execute(this::work);
                workers++;
            }
        } catch (OutOfMemoryError e) { // the next check tries again
            LOG.debug("no further thread for callbacks can be started", e);
        }
    }

    private void work() {
        for (Runnable task = next(); task != null; task = next()) {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("a callback has failed", e);
            }
            var unused = Thread.interrupted(); // one callback's interrupt must not reach the next
        }
    }

    /** Returns null, and ends the calling worker, if no task waits. */
    private synchronized @Nullable Runnable next() {
        Queued first = queue.pollFirst();
        if (first == null) {
            workers--;
            return null;
        }
        return first.task;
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

package io.flotilla.logdb.wal;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs tasks on a dedicated thread, which exits when idle. */
public final class BackgroundThread implements Background {
    private static final long IDLE_SECONDS = 10;

    private final ThreadPoolExecutor thread;
    private @Nullable Future<?> last;

    /** @param name the name of the thread */
    public BackgroundThread(String name) {
        thread = new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread made = new Thread(task, name);
            made.setDaemon(true);
            return made;
        });
        thread.allowCoreThreadTimeOut(true);
    }

    @Override
    public void start(Runnable task) {
        last = thread.submit(task);
    }

    @Override
    public void await() {
        Future<?> task = last;
        boolean interrupted = false;
        while (task != null) {
            try {
                task.get();
                task = null;
            } catch (InterruptedException e) {
                interrupted = true; // keep waiting: LMDB breaks if it is closed or written during the task
            } catch (ExecutionException e) {
                throw new IllegalStateException("a background task failed: " + e.getCause(), e);
            }
        }
        last = null;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        try {
            await();
        } finally {
            thread.shutdown();
        }
    }
}

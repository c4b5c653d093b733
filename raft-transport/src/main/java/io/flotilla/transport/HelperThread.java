package io.flotilla.transport;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** One daemon thread for work that must stay off the event loop. It starts on demand, and exits when idle. */
final class HelperThread {
    private static final long IDLE_SECONDS = 10;

    private HelperThread() {}

    /** The queue is unbounded, so each user limits its own tasks. */
    static ThreadPoolExecutor named(String name) {
        ThreadPoolExecutor thread = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name, true));
        thread.allowCoreThreadTimeOut(true);
        return thread;
    }

    /** As {@link #named}, with a thread for each task. It rejects a task while {@code max} others run. */
    static ThreadPoolExecutor perTask(String name, int max) {
        return new ThreadPoolExecutor(
                0, max, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), new DefaultThreadFactory(name, true));
    }
}

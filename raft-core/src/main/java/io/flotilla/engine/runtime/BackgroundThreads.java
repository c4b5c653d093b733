package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Threads for one kind of slow user code. They run nothing else, so a slow task delays only tasks of its kind. The
 * threads start when the first task arrives. Thread safe.
 */
public final class BackgroundThreads {
    public static final int THREADS = 2;
    /** A task counts as stuck after this long. The limit is high because a large state is slow to hash or delete. */
    private static final long STUCK_NS = 600_000_000_000L;

    private final TaskPool pool;
    /** Starts the pool; null before {@link #start} and once it has run. Guarded by {@code this}. */
    private @Nullable Runnable starter;

    private volatile boolean stopped;

    private BackgroundThreads(String role, String taskName, Clock clock) {
        this.pool = new TaskPool(role, THREADS, STUCK_NS, clock, taskName);
    }

    public static BackgroundThreads forHashes(Clock clock) {
        return new BackgroundThreads("hash", "the hash of a consistency check", clock);
    }

    public static BackgroundThreads forCleanup(Clock clock) {
        return new BackgroundThreads("cleanup", "ReplicaResolver.deleteState", clock);
    }

    /** Sets the runner that provides the threads when they are needed. */
    public synchronized void start(AgentRunner runner, AgentRunner.FailureListener onFailure) {
        starter = () -> pool.start(runner, onFailure);
    }

    /**
     * Queues a task, which is dropped if {@link #stop} is called before it runs. Returns false if the queue is
     * full or stopped.
     */
    public synchronized boolean offer(Runnable task) {
        if (stopped) {
            return false;
        }
        if (starter != null) {
            starter.run();
            starter = null;
        }
        // A pool that stops runs its queued tasks on the closing thread, which must not wait for them.
        return pool.offer(() -> {
            if (!stopped) {
                task.run();
            }
        });
    }

    /** Looks for stuck tasks. Called periodically by step workers. */
    public void checkForStuckTasks(long nowNs) {
        pool.checkForStuckTasks(nowNs);
    }

    /** As {@link TaskPool#replaceBlockedThreads}. */
    public void replaceBlockedThreads(long nowNs) {
        pool.replaceBlockedThreads(nowNs);
    }

    /** Describes each stuck task. */
    public List<String> describeStuckTasks() {
        return pool.describeStuckTasks();
    }

    /** Stops the threads. Returns false if a task is still running after {@code timeoutMs}. */
    public boolean stop(long timeoutMs, FlotillaException cause) {
        synchronized (this) {
            stopped = true;
        }
        return pool.stop(timeoutMs, cause);
    }
}

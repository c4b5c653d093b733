package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The threads that hash state for consistency checks. They run nothing else, so slow hashes delay only other hashes.
 * The threads start when the first hash task arrives. Thread safe.
 */
public final class HashThreads {
    private static final int THREADS = 2;
    /** A hash task counts as stuck after this long. The limit is high because a large state is slow to hash. */
    private static final long STUCK_NS = 600_000_000_000L;

    private final ApplyPool pool;
    /** Starts the pool; null before {@link #start} and once it has run. Guarded by {@code this}. */
    private @Nullable Runnable starter;

    private volatile boolean stopped;

    public HashThreads(Clock clock) {
        this.pool = new ApplyPool("hash", THREADS, STUCK_NS, clock, "the hash of a consistency check");
    }

    /** Sets the runner that provides the threads when they are needed. */
    public synchronized void start(AgentRunner runner, AgentRunner.FailureListener onFailure) {
        starter = () -> pool.start(runner, onFailure);
    }

    /**
     * Queues a hash task, which is dropped if {@link #stop} is called before it runs. Returns false if the queue is
     * full or stopped.
     */
    public synchronized boolean offer(Runnable hash) {
        if (stopped) {
            return false;
        }
        if (starter != null) {
            starter.run();
            starter = null;
        }
        // A pool that stops runs its queued tasks on the closing thread, which must not wait for a hash.
        return pool.offer(() -> {
            if (!stopped) {
                hash.run();
            }
        });
    }

    /** Looks for stuck hash tasks. Called periodically by step workers. */
    public void checkForStuckTasks(long nowNs) {
        pool.checkForStuckTasks(nowNs);
    }

    /** Describes each stuck hash task. */
    public List<String> describeStuckTasks() {
        return pool.describeStuckTasks();
    }

    /** Stops the threads. Returns false if a hash is still running after {@code timeoutMs}. */
    public boolean stop(long timeoutMs, FlotillaException cause) {
        synchronized (this) {
            stopped = true;
        }
        return pool.stop(timeoutMs, cause);
    }
}

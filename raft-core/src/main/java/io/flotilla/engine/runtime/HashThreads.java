package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The threads that hash state for consistency checks. They run nothing else, so slow hashes delay only other hashes.
 * They start with the first hash. Thread safe.
 */
public final class HashThreads {
    private static final int THREADS = 2;
    /** A large state takes long to hash. */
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

    /** Queues a hash, which is dropped if {@link #stop} comes first. Returns false if the queue is full or stopped. */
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

    /** Looks for hashes that do not return. Called periodically by step workers. */
    public void watch(long nowNs) {
        pool.watch(nowNs);
    }

    /** Describes each hash that does not return. */
    public List<String> stuck() {
        return pool.stuck();
    }

    /** Stops the threads. Returns false if a hash is still running after {@code timeoutMs}. */
    public boolean stop(long timeoutMs, FlotillaException cause) {
        synchronized (this) {
            stopped = true;
        }
        return pool.stop(timeoutMs, cause);
    }
}

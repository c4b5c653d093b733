package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that take snapshots. A host runs at most one snapshot per thread, so an admitted snapshot starts
 * immediately and its group never waits for another. Thread safe.
 */
public final class SnapshotThreads {
    /** Without a byte written for so long, a save counts as hanging: a large state may take its time. */
    private static final long STUCK_NS = 600_000_000_000L;

    private final ApplyPool pool;
    private final AtomicInteger free;

    public SnapshotThreads(int count, Clock clock) {
        this.pool = new ApplyPool("snapshot", count, STUCK_NS, clock);
        this.free = new AtomicInteger(count);
    }

    public ApplyPool pool() {
        return pool;
    }

    public void start(AgentRunner by, AgentRunner.FailureListener listener) {
        pool.start(by, listener);
    }

    /** Takes a thread for a save and what follows it, until {@link #give}; false if none is free. */
    public boolean take() {
        if (free.getAndDecrement() > 0) {
            return true;
        }
        free.incrementAndGet();
        return false;
    }

    /** One that was taken is free. */
    public void give() {
        free.incrementAndGet();
    }

    /** Runs something on a thread that was taken. */
    public void run(Runnable work) {
        if (!pool.offer(work)) {
            give(); // the host closes, and its replicas with it
        }
    }

    public boolean stop(long timeoutMs, FlotillaException cause) {
        return pool.stop(timeoutMs, cause);
    }
}

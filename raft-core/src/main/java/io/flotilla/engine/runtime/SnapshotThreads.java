package io.flotilla.engine.runtime;

import io.flotilla.spi.Clock;
import io.flotilla.statemachine.StopSignal;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that take snapshots. A host runs at most one snapshot per thread, so a snapshot with a reserved thread
 * starts immediately and its group never waits for another group's snapshot. Thread safe.
 */
public final class SnapshotThreads {

    private static final long STOP_CHECK_MS = 100;

    private final TaskPool pool;
    private final AtomicInteger free;
    /** Limits the cuts that read their state. They have given up their places in the pool. */
    private final Semaphore readers;

    public SnapshotThreads(int count, Clock clock) {
        this.pool = TaskPool.forSnapshots("snapshot", count, clock, "saving a snapshot");
        this.free = new AtomicInteger(count);
        this.readers = new Semaphore(count, true);
    }

    public TaskPool pool() {
        return pool;
    }

    /**
     * Reserves a thread until {@link #release}; false if none is free.
     *
     * @param urgent whether the task takes the next free thread instead, because its group has no quorum without it
     */
    public boolean tryReserve(boolean urgent) {
        if (free.getAndDecrement() > 0 || urgent) {
            return true;
        }
        free.incrementAndGet();
        return false;
    }

    /** Releases a reservation. */
    public void release() {
        free.incrementAndGet();
    }

    /** Blocks until a cut may read its state. Returns true if the caller must call {@link #endReading} afterwards. */
    public boolean awaitReading(StopSignal stop) {
        try {
            while (!stop.isStopped()) {
                if (readers.tryAcquire(STOP_CHECK_MS, TimeUnit.MILLISECONDS)) {
                    return true;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    public void endReading() {
        readers.release();
    }

    /** Runs a task on a reserved thread. */
    public void run(Runnable work) {
        if (!pool.offer(work)) {
            release(); // the host is closing
        }
    }
}

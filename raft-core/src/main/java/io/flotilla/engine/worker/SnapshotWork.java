package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.SnapshotThreads;
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.SnapshotTask;
import io.flotilla.snapshot.SnapshotMeter;
import java.util.concurrent.atomic.AtomicBoolean;

/** A snapshot task that runs on a snapshot thread and then returns to the step worker that submitted it. */
public final class SnapshotWork implements GroupWork {
    private final SnapshotTask task;
    private final SnapshotThreads threads;
    private final Inbox owner;
    /** Whether this task's reservation of a snapshot thread has been released. */
    private final AtomicBoolean threadReleased = new AtomicBoolean();

    private boolean readsCut;

    public SnapshotWork(SnapshotTask task, SnapshotThreads threads, Inbox owner) {
        this.task = task;
        this.threads = threads;
        this.owner = owner;
    }

    public SnapshotTask task() {
        return task;
    }

    @Override
    public ReplicaHandle handle() {
        return task.replica().handle();
    }

    @Override
    public void run() {
        handle().publishSnapshotMeter(task.meter());
        task.run(this::onCaptured);
        if (readsCut) {
            threads.endReading();
        }
        owner.post(new WorkerEvent.Saved(this));
    }

    /** A cut gives its place to the next capture, and then waits for its turn to read the state. */
    private void onCaptured() {
        if (task.isCut()) {
            threads.pool().replaceThreadOf(this);
        }
        owner.post(new WorkerEvent.Captured(task));
        readsCut = task.isCut() && threads.awaitReading(task.meter().countChecks(handle().machine()::isStopping));
    }

    @Override
    public SnapshotMeter meter() {
        return task.meter();
    }

    /** Releases the reservation once: when the task ends, or when it gives up its place. */
    @Override
    public void releaseThread() {
        if (threadReleased.compareAndSet(false, true)) {
            threads.release();
        }
    }

    @Override
    public void abandon(FlotillaException cause) {
        // the step worker fails the callers that wait at the replica
    }
}

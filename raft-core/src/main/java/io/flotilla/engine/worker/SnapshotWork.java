package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.SnapshotThreads;
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.SnapshotTask;
import java.util.concurrent.atomic.AtomicBoolean;

/** A snapshot task that runs on a snapshot thread and then returns to the step worker that submitted it. */
public final class SnapshotWork implements GroupWork {
    private final SnapshotTask task;
    private final SnapshotThreads threads;
    private final Inbox owner;
    /** The thread that was taken for it is another's. */
    private final AtomicBoolean given = new AtomicBoolean();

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
        task.run(() -> owner.post(new WorkerEvent.Captured(task)));
        owner.post(new WorkerEvent.Saved(this));
    }

    @Override
    public long progress() {
        return task.written();
    }

    /** The thread is free for another save, which happens once: when this one is over, or when it hangs. */
    @Override
    public void leaveThread() {
        if (given.compareAndSet(false, true)) {
            threads.give();
        }
    }

    @Override
    public void abandon(FlotillaException cause) {
        // its callers wait at the replica, whose step worker tells them
    }
}

package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.ReplicaHandle;

/** An apply task that runs in the pool and then returns to the step worker that submitted it. */
public record ApplyWork(ApplyTask task, Inbox owner) implements GroupWork {
    @Override
    public ReplicaHandle handle() {
        return task.replica().handle();
    }

    @Override
    public long progress() {
        return task.progress();
    }

    @Override
    public void run() {
        if (task.run()) {
            owner.post(new WorkerEvent.Applied(task));
        }
    }

    @Override
    public boolean canDetach() {
        return task.isPreparing();
    }

    @Override
    public boolean detach() {
        task.detach();
        owner.post(new WorkerEvent.Applied(task));
        return false;
    }

    @Override
    public void abandon(FlotillaException cause) {
        task.abandon(cause);
    }
}

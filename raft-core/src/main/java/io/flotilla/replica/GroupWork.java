package io.flotilla.replica;

import io.flotilla.snapshot.MeteredWork;

/** A task that runs user code for one replica, and so may hang. */
public interface GroupWork extends MeteredWork {
    ReplicaHandle handle();

    /** Whether the task can do without the lookup that its thread is in. That lookup must not return meanwhile. */
    default boolean canDetach() {
        return false;
    }

    /**
     * Ends the task's dependence on its thread. Requires {@link #canDetach}.
     *
     * @return whether the task has more work, for which it must run again on another thread
     */
    default boolean detach() {
        throw new IllegalStateException("this task cannot leave its thread");
    }
}

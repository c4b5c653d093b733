package io.flotilla.replica;

import io.flotilla.FlotillaException;

/** A task that runs user code for one replica, and so may hang. */
public interface GroupWork extends Runnable {
    ReplicaHandle handle();

    /**
     * A value that rises while a long task makes progress. A long task without progress counts as stuck. Thread safe.
     */
    default long progress() {
        return 0;
    }

    /** Called when the task is stuck, and another thread has replaced the one that runs it. */
    default void releaseThread() {}

    /** Fails the task's requests, because it will not run or is no longer awaited. May overlap with {@link #run}. */
    void abandon(FlotillaException cause);
}

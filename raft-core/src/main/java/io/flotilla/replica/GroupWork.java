package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.snapshot.SnapshotMeter;
import org.jspecify.annotations.Nullable;

/** A task that runs user code for one replica, and so may hang. */
public interface GroupWork extends Runnable {
    ReplicaHandle handle();

    /** The progress of a save or a restore, which may take long; null for other tasks. Thread safe. */
    default @Nullable SnapshotMeter meter() {
        return null;
    }

    /** Called when the task is slow or stuck, and another thread has replaced the one that runs it. */
    default void releaseThread() {}

    /** Fails the task's requests, because it will not run or is no longer awaited. May overlap with {@link #run}. */
    void abandon(FlotillaException cause);
}

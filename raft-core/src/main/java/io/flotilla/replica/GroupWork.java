package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.snapshot.MeteredWork;

/** A task that runs user code for one replica, and so may hang. */
public interface GroupWork extends MeteredWork {
    ReplicaHandle handle();

    /** Fails the task's requests, because it will not run or is no longer awaited. May overlap with {@link #run}. */
    void abandon(FlotillaException cause);
}

package io.flotilla.replica;

import io.flotilla.snapshot.MeteredWork;

/** A task that runs user code for one replica, and so may hang. */
public interface GroupWork extends MeteredWork {
    ReplicaHandle handle();
}

package io.flotilla.replica;

import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.snapshot.SnapshotSaver;

/** Runs the saves and transfers of a step worker's replicas. Called on that worker's thread, within an iteration. */
public interface SnapshotRunner extends SnapshotServices {
    /** Returns a file name that is not in use. */
    String newSnapshotName(ReplicaKey key, long index, String suffix);

    SnapshotSaver newSnapshotSaver();

    /** Reserves a thread for {@link #begin}. If none is free, the replica is processed again later. */
    boolean tryReserveThread(Replica replica);

    /**
     * Runs a task on the reserved thread. {@link Snapshots#onCaptured}, {@link Snapshots#onSaved} and {@link
     * Snapshots#onRecorded} follow.
     */
    void begin(SnapshotTask task);

    /** Calls {@link Snapshots#updateTransfers} about once a second, until the replica has no transfers. */
    void watchTransfers(Replica replica);

    /** Fetches the snapshot that a leader offers, unless that is already in progress. */
    void fetch(Replica replica, Message.SnapshotOffer offer, String fromHost);
}

package io.flotilla.replica;

import io.flotilla.model.Message;
import io.flotilla.model.ReplicaKey;
import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSaver;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;

/**
 * The host's resources for snapshots, their transfers and the log that they replace. Called on a step worker's thread,
 * within an iteration.
 */
public interface SnapshotServices {
    /**
     * Reserves a snapshot thread for {@link #save(SnapshotTask)}. If none is free, the replica is processed again
     * later.
     */
    boolean tryReserveSnapshotThread(Replica replica);

    /**
     * Runs a task on the reserved thread. {@link Snapshots#onCaptured}, {@link Snapshots#onSaved} and {@link
     * Snapshots#onRecorded} follow.
     */
    void save(SnapshotTask task);

    /** Returns a file name that is not in use. */
    String newSnapshotName(ReplicaKey key, long index, String suffix);

    SnapshotSaver newSnapshotSaver();

    /** Calls {@link Snapshots#updateTransfers} about once a second, until the replica has no transfers. */
    void watchTransfers(Replica replica);

    /** The limit on the host's outgoing transfers. */
    SnapshotSlots outgoingSlots();

    /** The limit on the files that on-disk groups have saved for transfers. */
    TransferFileQuota transferFiles();

    /** Returns a file for a transfer, without I/O. Pass it to {@link #closeSnapshot} afterwards. */
    OutgoingSnapshot openSnapshot(String name);

    /** Closes a file on another thread. */
    void closeSnapshot(OutgoingSnapshot file);

    /** Fetches the snapshot that a leader offers, unless that is already in progress. */
    void fetch(Replica replica, Message.SnapshotOffer offer, String fromHost);

    /** Counts applied log against the host's log budget. */
    void onLogApplied(long bytes, long blocks);

    /** The fixed cost of a snapshot transfer, in bytes of log. */
    long laggingLogBytes();

    /** When the iteration began, on the real clock. */
    long nowNs();
}

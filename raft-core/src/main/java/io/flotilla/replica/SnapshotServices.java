package io.flotilla.replica;

import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;

/**
 * The host's resources for snapshots, their transfers and the log that they replace. Called on a step worker's thread,
 * within an iteration.
 */
public interface SnapshotServices {
    /** The limit on the host's outgoing transfers. */
    SnapshotSlots outgoingSlots();

    /** The limit on the files that on-disk groups have saved for transfers. */
    TransferFileQuota transferFiles();

    /** Returns a file for a transfer, without I/O. Pass it to {@link #closeSnapshot} afterwards. */
    OutgoingSnapshot openSnapshot(String name);

    /** Closes a file on another thread. */
    void closeSnapshot(OutgoingSnapshot file);

    /** Counts applied log against the host's log budget. */
    void onLogApplied(long bytes, long blocks);

    /** The fixed cost of a snapshot transfer, in bytes of log. */
    long laggingLogBytes();

    /** When the iteration began, on the real clock. */
    long nowNs();
}

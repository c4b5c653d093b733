package io.flotilla.engine.snapshot;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.replica.Replica;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.TreeMap;

/**
 * Checks the outgoing transfers of one step worker's replicas, and deletes the snapshot files that on-disk state
 * machines have only for a transfer or an export. Owned by the step worker.
 */
public final class TransferWatch {
    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final SnapshotResources transfers;
    private final TreeMap<Long, Replica> byGroup = new TreeMap<>();

    TransferWatch(ActiveReplicas groups, PendingWrites writes, SnapshotResources transfers) {
        this.groups = groups;
        this.writes = writes;
        this.transfers = transfers;
    }

    /** Watches a running replica, for as long as it has transfers or a file to delete. */
    public void add(Replica replica) {
        Replica earlier = byGroup.put(replica.groupId(), replica);
        if (earlier != null && earlier != replica) {
            onGone(earlier);
        }
    }

    /** Called when a replica has started. The end of a restore must be durable by then, or its file would be lost. */
    public void onStarted(Replica replica) {
        if (hasTransferFile(replica)) {
            add(replica);
        }
    }

    public boolean hasWork() {
        return !byGroup.isEmpty();
    }

    /** Call about once a second. */
    public void runHousekeeping() {
        for (Replica replica : List.copyOf(byGroup.values())) {
            if (!check(replica)) {
                byGroup.remove(replica.groupId());
            }
        }
    }

    /** Returns whether the replica needs further checks. */
    private boolean check(Replica replica) {
        if (!groups.contains(replica) || replica.failure() != null) {
            onGone(replica);
            return deleteFileOfGoneReplica(replica);
        }
        boolean hasTransfers = replica.snapshots().updateTransfers();
        SnapshotRecord record = replica.handle().snapshot();
        if (record == null || !hasTransferFile(replica)) {
            return hasTransfers;
        }
        if (replica.snapshots().needsFile(record)) {
            return true;
        }
        // The deletion does not wait for the record, which a full disk would refuse. A start expects the file to be
        // gone.
        transfers.delete(record.name());
        SnapshotRecord remaining = record.withoutFile();
        replica.handle().publishSnapshot(remaining);
        writes.add(new WriteBatch.RecordWrite(RecordKeys.snapshotKey(record.groupId()), RecordCodec.encode(remaining)));
        return hasTransfers;
    }

    /**
     * Returns whether an export still reads the file. A start corrects the record, which may belong to a successor by
     * now.
     */
    private boolean deleteFileOfGoneReplica(Replica replica) {
        SnapshotRecord record = replica.handle().snapshot();
        if (record == null
                || !record.isDisposable()
                || record.isDirectory()
                || replica.snapshots().recoveryNeedsFile(record)) {
            return false;
        }
        if (replica.handle().isExporting()) {
            return true;
        }
        transfers.delete(record.name());
        return false;
    }

    /** No start needs a checkpoint. */
    private void onGone(Replica replica) {
        replica.snapshots().endTransfers();
        SnapshotRecord record = replica.handle().snapshot();
        if (record != null && record.isDisposable() && record.isDirectory()) {
            transfers.delete(record.name());
        }
    }

    private static boolean hasTransferFile(Replica replica) {
        SnapshotRecord record = replica.handle().snapshot();
        return record != null && record.isDisposable();
    }

    /** Called when the worker has stopped. */
    public void close() {
        byGroup.values().forEach(this::onGone);
        byGroup.clear();
    }
}

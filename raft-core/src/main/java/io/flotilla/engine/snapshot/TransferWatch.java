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
 * Checks the outgoing transfers of one step worker's replicas, and deletes the snapshot files that on-disk state machines
 * have only for a transfer or an export. Owned by the step worker.
 */
public final class TransferWatch {
    private static final class Entry {
        final Replica replica;
        /** Whether the stored record may still say that the file has to be restored. */
        boolean awaitsRecord;

        Entry(Replica replica) {
            this.replica = replica;
        }
    }

    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final SnapshotTransfers transfers;
    private final TreeMap<Long, Entry> byGroup = new TreeMap<>();

    TransferWatch(ActiveReplicas groups, PendingWrites writes, SnapshotTransfers transfers) {
        this.groups = groups;
        this.writes = writes;
        this.transfers = transfers;
    }

    /** Watches a running replica, for as long as it has transfers or a file to delete. */
    public void add(Replica replica) {
        entryOf(replica);
    }

    /**
     * Called when a replica has started.
     *
     * @param hasNewRecords whether its start has written records that may not be durable yet
     */
    public void onStarted(Replica replica, boolean hasNewRecords) {
        if (hasTransferFile(replica)) {
            Entry entry = entryOf(replica);
            entry.awaitsRecord = hasNewRecords;
            writes.whenAllDurable(() -> entry.awaitsRecord = false);
        }
    }

    private Entry entryOf(Replica replica) {
        Entry entry = byGroup.get(replica.groupId());
        if (entry == null || entry.replica != replica) {
            if (entry != null) {
                entry.replica.snapshots().endTransfers();
            }
            entry = new Entry(replica);
            byGroup.put(replica.groupId(), entry);
        }
        return entry;
    }

    public boolean hasWork() {
        return !byGroup.isEmpty();
    }

    /** Call about once a second. */
    public void runHousekeeping() {
        for (Entry entry : List.copyOf(byGroup.values())) {
            if (!check(entry)) {
                byGroup.remove(entry.replica.groupId());
            }
        }
    }

    /** Returns whether the replica needs further checks. */
    private boolean check(Entry entry) {
        Replica replica = entry.replica;
        if (!groups.contains(replica) || replica.failure() != null) {
            replica.snapshots().endTransfers();
            return false;
        }
        boolean hasTransfers = replica.snapshots().updateTransfers();
        SnapshotRecord record = replica.handle().snapshot();
        if (record == null || !hasTransferFile(replica)) {
            return hasTransfers;
        }
        if (entry.awaitsRecord || replica.snapshots().needsFile(record)) {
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

    private static boolean hasTransferFile(Replica replica) {
        SnapshotRecord record = replica.handle().snapshot();
        return record != null && record.isDisposable();
    }

    /** Called when the worker has stopped. */
    public void close() {
        byGroup.values().forEach(entry -> entry.replica.snapshots().endTransfers());
        byGroup.clear();
    }
}

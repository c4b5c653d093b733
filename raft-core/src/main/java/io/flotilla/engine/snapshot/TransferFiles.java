package io.flotilla.engine.snapshot;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.replica.Replica;
import io.flotilla.spi.WriteBatch;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Deletes the snapshot files that on-disk state machines have taken or received only for a transfer. Their own files hold
 * the state, and the compaction of their logs never relies on a snapshot. Wakes no replica. Owned by the step worker.
 */
public final class TransferFiles {
    /** An unused file stays for this many seconds, so that a transfer can resume, or another member can use it. */
    private static final int UNUSED_SECONDS = 30;

    private static final class Entry {
        final Replica replica;
        int unusedSeconds;

        Entry(Replica replica) {
            this.replica = replica;
        }
    }

    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final Consumer<String> deleteFile;
    private final TreeMap<Long, Entry> byGroup = new TreeMap<>();

    TransferFiles(ActiveReplicas groups, PendingWrites writes, Consumer<String> deleteFile) {
        this.groups = groups;
        this.writes = writes;
        this.deleteFile = deleteFile;
    }

    /** Watches the newest snapshot of a replica. */
    public void add(Replica replica) {
        byGroup.put(replica.key().groupId(), new Entry(replica));
    }

    /** Whether a file is being watched. */
    public boolean hasWork() {
        return !byGroup.isEmpty();
    }

    /** Call about once a second. */
    public void runHousekeeping() {
        byGroup.values().removeIf(this::deleteIfUnused);
    }

    /** Returns whether the replica needs no more watching. */
    private boolean deleteIfUnused(Entry entry) {
        Replica replica = entry.replica;
        SnapshotRecord record = replica.handle().snapshot();
        if (!groups.contains(replica)
                || replica.failure() != null
                || record == null
                || !record.isOnlyForTransfer()
                || record.installing()) {
            return true;
        }
        entry.unusedSeconds = replica.snapshots().pollInUse() ? 0 : entry.unusedSeconds + 1;
        if (entry.unusedSeconds < UNUSED_SECONDS) {
            return false;
        }
        SnapshotRecord remaining = record.withoutFile();
        replica.handle().publishSnapshot(remaining);
        writes.add(new WriteBatch.RecordWrite(RecordKeys.snapshotKey(record.groupId()), RecordCodec.encode(remaining)));
        writes.whenDurable(() -> deleteFile.accept(record.name()));
        return true;
    }
}

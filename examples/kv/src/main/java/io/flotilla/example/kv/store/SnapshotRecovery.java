package io.flotilla.example.kv.store;

import io.flotilla.buffer.ByteView;
import io.flotilla.statemachine.StopSignal;
import java.io.BufferedInputStream;
import java.io.InputStream;
import java.util.Map;
import org.agrona.DirectBuffer;
import org.lmdbjava.Cursor;
import org.lmdbjava.GetOp;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Txn;

/**
 * Installs a snapshot as a group's state, in transactions of bounded size. The new state is written under a new
 * generation, a final transaction switches the group to it, and then the old generation is deleted. A crash at any
 * point leaves one complete state; the next start deletes the leftovers.
 */
final class SnapshotRecovery {
    /** Bounds the memory of one transaction. */
    private static final long TRANSACTION_BYTES = 4L << 20;

    private static final int REMOVED_PER_TRANSACTION = 4096;
    private static final int INPUT_BUFFER_BYTES = 64 * 1024;

    private final KvEnvironment environment;
    private final long groupId;
    private final GroupRecord previous;

    SnapshotRecovery(KvEnvironment environment, long groupId, GroupRecord previous) {
        this.environment = environment;
        this.groupId = groupId;
        this.previous = previous;
    }

    /**
     * Reads the whole stream, switches to it and returns the new record. After an exception, the old state remains
     * current.
     */
    GroupRecord run(InputStream in, StopSignal stop) throws Exception {
        int generation = previous.generation() + 1;
        removeGeneration(environment, groupId, generation);
        try {
            SnapshotFormat.Reader reader = new SnapshotFormat.Reader(new BufferedInputStream(in, INPUT_BUFFER_BYTES));
            boolean more = true;
            while (more) {
                more = copyBatch(reader, generation, stop);
            }
            return switchTo(reader.record(generation));
        } catch (Exception e) {
            cleanUpAfterFailure(e, generation);
            throw e;
        }
    }

    /** Switches to an empty state, and returns the new record. */
    GroupRecord installEmptyState() {
        return switchTo(new GroupRecord(previous.generation() + 1, 0));
    }

    private GroupRecord switchTo(GroupRecord next) {
        try (Txn<DirectBuffer> txn = environment.beginWrite()) {
            KvStore.writeRecord(environment, txn, groupId, next);
            txn.commit();
        }
        return next;
    }

    private void cleanUpAfterFailure(Exception failed, int generation) {
        try {
            removeGeneration(environment, groupId, generation);
        } catch (LmdbException e) {
            failed.addSuppressed(e); // the next start removes the leftover generation
        }
    }

    /** Removes the state that was replaced. */
    void removePrevious() {
        removeGeneration(environment, groupId, previous.generation());
    }

    /** Deletes the generations that an interrupted recovery left behind. */
    static void removeLeftovers(KvEnvironment environment, Map<Long, GroupRecord> groups) {
        ByteView from = KvEnvironment.allocateDirect(DataKey.KEY_OFFSET);
        int prefixLength = DataKey.encodePrefix(from, 0, 0);
        while (true) {
            long groupId;
            int generation;
            try (Txn<DirectBuffer> txn = environment.beginRead();
                    Cursor<DirectBuffer> cursor = environment.data.openCursor(txn)) {
                if (!cursor.get(new ByteView(from, 0, prefixLength), GetOp.MDB_SET_RANGE)) {
                    return;
                }
                groupId = DataKey.groupOf(cursor.key());
                generation = DataKey.generationOf(cursor.key());
            }
            if (groups.getOrDefault(groupId, GroupRecord.NEW).generation() != generation) {
                removeGeneration(environment, groupId, generation);
            }
            DataKey.encodePrefix(from, groupId, generation + 1);
        }
    }

    /** Copies items in one transaction. Returns false at the end of the stream. */
    private boolean copyBatch(SnapshotFormat.Reader reader, int generation, StopSignal stop) throws Exception {
        ByteView key = KvEnvironment.allocateDirect(DataKey.MAX_BYTES);
        long copiedBytes = 0;
        try (Txn<DirectBuffer> txn = environment.beginWrite()) {
            while (copiedBytes < TRANSACTION_BYTES) {
                stop.throwIfStopped();
                SnapshotFormat.Item item = reader.next();
                if (item == null) {
                    txn.commit();
                    return false;
                }
                int length = new DataKey(groupId, generation, item.key()).encode(key);
                environment.put(txn, new ByteView(key, 0, length), item.value());
                if (item.value().hasTtl()) {
                    DataKey entry = new DataKey(
                            groupId, generation, ExpiryKey.of(item.value().expiresMs(), item.key()));
                    environment.put(txn, new ByteView(key, 0, entry.encode(key)), ExpiryKey.ENTRY);
                }
                byte[] value = item.value().value();
                copiedBytes += length + (value == null ? 0 : value.length);
            }
            txn.commit();
            return true;
        }
    }

    private static void removeGeneration(KvEnvironment environment, long groupId, int generation) {
        boolean more = true;
        while (more) {
            more = removeBatch(environment, groupId, generation);
        }
    }

    private static boolean removeBatch(KvEnvironment environment, long groupId, int generation) {
        ByteView prefix = KvEnvironment.allocateDirect(DataKey.KEY_OFFSET);
        DataKey.encodePrefix(prefix, groupId, generation);
        try (Txn<DirectBuffer> txn = environment.beginWrite()) {
            int removed = 0;
            try (Cursor<DirectBuffer> cursor = environment.data.openCursor(txn)) {
                boolean found = cursor.get(prefix, GetOp.MDB_SET_RANGE);
                while (found
                        && removed < REMOVED_PER_TRANSACTION
                        && DataKey.groupOf(cursor.key()) == groupId
                        && DataKey.generationOf(cursor.key()) == generation) {
                    cursor.delete();
                    removed++;
                    found = cursor.get(prefix, GetOp.MDB_SET_RANGE);
                }
            }
            if (removed > 0) {
                txn.commit();
            }
            return removed == REMOVED_PER_TRANSACTION;
        }
    }
}

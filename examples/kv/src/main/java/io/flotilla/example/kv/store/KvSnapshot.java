package io.flotilla.example.kv.store;

import io.flotilla.buffer.ByteView;
import io.flotilla.statemachine.StopSignal;
import java.io.BufferedOutputStream;
import java.io.OutputStream;
import org.agrona.DirectBuffer;
import org.lmdbjava.Cursor;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

/**
 * A point-in-time state of a group, held as an LMDB read transaction. One thread writes it, at most once. Writing it
 * or {@link KvStore#release} closes it.
 */
public final class KvSnapshot {
    private static final int BUFFER_BYTES = 64 * 1024;

    private final Txn<DirectBuffer> txn;
    private final long groupId;
    private final GroupRecord record;

    /** Guarded by {@code this}. */
    private boolean closed;

    KvSnapshot(Txn<DirectBuffer> txn, long groupId, GroupRecord record) {
        this.txn = txn;
        this.groupId = groupId;
        this.record = record;
    }

    /** Streams the state in {@link SnapshotFormat}, and closes the snapshot. */
    synchronized void save(KvEnvironment environment, OutputStream out, StopSignal stop) throws Exception {
        if (closed) {
            throw new IllegalStateException("the snapshot was already saved or closed");
        }
        BufferedOutputStream buffered = new BufferedOutputStream(out, BUFFER_BYTES);
        try (Cursor<DirectBuffer> cursor = environment.data.openCursor(txn)) {
            SnapshotFormat.Writer writer = new SnapshotFormat.Writer(buffered, record.appliedIndex());
            writer.writeProgress(record);
            ByteView first = KvEnvironment.allocateDirect(DataKey.KEY_OFFSET);
            DataKey.encodePrefix(first, groupId, record.generation());
            boolean found = cursor.get(first, GetOp.MDB_SET_RANGE);
            while (found && belongsToSnapshot(cursor.key())) {
                stop.throwIfStopped();
                KvValue value = StoredValue.decode(cursor.key(), cursor.val());
                byte[] key = DataKey.keyOf(cursor.key());
                if (!ExpiryKey.isIndexKey(key)) {
                    writer.write(key, value);
                }
                found = cursor.next();
            }
            writer.end();
        } finally {
            close();
        }
        buffered.flush();
    }

    /** Lets LMDB reuse the pages that only this snapshot saw. Idempotent. */
    synchronized void close() {
        if (!closed) {
            closed = true;
            txn.close();
        }
    }

    private boolean belongsToSnapshot(DirectBuffer key) {
        return DataKey.groupOf(key) == groupId && DataKey.generationOf(key) == record.generation();
    }
}

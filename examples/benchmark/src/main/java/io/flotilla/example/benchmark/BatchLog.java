package io.flotilla.example.benchmark;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.internal.ByteViewProxy;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.spi.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/**
 * The best case for LMDB: each batch is one value under an increasing key, and the same transaction deletes the oldest
 * batch. Each entry has a header of group, index and length, but there is no index to find it. Owned by one thread.
 */
final class BatchLog implements SaveTarget {
    private static final int HEAD_LENGTH = Long.BYTES + Long.BYTES + Integer.BYTES;

    private final Env<DirectBuffer> env;
    private final Dbi<DirectBuffer> dbi;
    private final ByteView key = new ByteView(ByteBuffer.allocateDirect(Long.BYTES));
    private final EntryCursor cursor = new EntryCursor();
    private final int kept;
    private long next = 1;

    BatchLog(Path directory, int kept) {
        this.kept = kept;
        env = Env.builder(ByteViewProxy.INSTANCE)
                .mapSize(KeyedLog.MAP_BYTES)
                .flags(KeyedLog.FLAGS)
                .open(directory);
        dbi = env.dbiBuilder().unnamed().defaultComparator().open();
    }

    @Override
    public void save(WriteBatch batch) {
        List<LogWrite> writes = batch.writes();
        int length = 0;
        for (int i = 0; i < writes.size(); i++) {
            for (EntryBlock block : writes.get(i).blocks()) {
                int entryBytes = block.length() - EntryBlock.HEADER_LENGTH;
                length += entryBytes + block.entryCount() * (HEAD_LENGTH - EntryBlock.ENTRY_HEADER_LENGTH);
            }
        }
        try (Txn<DirectBuffer> txn = env.txnWrite()) {
            key.putLong(0, next, ByteOrder.BIG_ENDIAN);
            ByteView value = (ByteView) dbi.reserve(txn, key, length, PutFlags.MDB_APPEND);
            int at = 0;
            for (int i = 0; i < writes.size(); i++) {
                long group = writes.get(i).key().groupId();
                for (EntryBlock block : writes.get(i).blocks()) {
                    at = put(value, at, group, block);
                }
            }
            if (kept > 0 && next > kept) {
                key.putLong(0, next - kept, ByteOrder.BIG_ENDIAN);
                dbi.delete(txn, key);
            }
            txn.commit();
        }
        next++;
    }

    @Override
    public void close() {
        env.close();
    }

    private int put(ByteView value, int from, long group, EntryBlock block) {
        int at = from;
        cursor.wrap(block);
        while (cursor.next()) {
            value.putLong(at, group, ByteOrder.LITTLE_ENDIAN);
            value.putLong(at + Long.BYTES, cursor.index(), ByteOrder.LITTLE_ENDIAN);
            value.putInt(at + 2 * Long.BYTES, cursor.payloadLength(), ByteOrder.LITTLE_ENDIAN);
            at += HEAD_LENGTH;
            value.putBytes(at, cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength());
            at += cursor.payloadLength();
        }
        return at;
    }
}

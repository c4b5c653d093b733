package io.flotilla.rocksdb;

import java.nio.ByteBuffer;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatchWithIndex;

/** The last entry that was applied, and its group time. The key {@code 0x00} holds both, as big-endian i64. */
record Progress(long index, long timeMs) {
    private static final byte[] KEY = {0};

    static Progress readFrom(RocksDB db) throws RocksDBException {
        byte[] stored = db.get(KEY);
        if (stored == null) {
            return new Progress(0, 0);
        }
        ByteBuffer fields = ByteBuffer.wrap(stored);
        return new Progress(fields.getLong(), fields.getLong());
    }

    void addTo(WriteBatchWithIndex batch) throws RocksDBException {
        batch.put(
                KEY,
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(index)
                        .putLong(timeMs)
                        .array());
    }
}

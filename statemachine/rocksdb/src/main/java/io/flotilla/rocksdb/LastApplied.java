package io.flotilla.rocksdb;

import java.nio.ByteBuffer;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** The last entry that was applied, and its group time. The key {@code 0x00} holds both, as big-endian i64. */
record LastApplied(long index, long timeMs) {
    static final byte[] KEY = {0};

    static LastApplied readFrom(RocksDB db) throws RocksDBException {
        byte[] stored = db.get(KEY);
        return stored == null ? new LastApplied(0, 0) : atEndOf(stored);
    }

    /** Decodes the stored value, or the end of a serialized batch, whose last write is always its progress. */
    static LastApplied atEndOf(byte[] bytes) {
        ByteBuffer fields = ByteBuffer.wrap(bytes).position(bytes.length - 2 * Long.BYTES);
        return new LastApplied(fields.getLong(), fields.getLong());
    }

    void addTo(WriteBatch batch) throws RocksDBException {
        batch.put(KEY, encode());
    }

    byte[] encode() {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(index)
                .putLong(timeMs)
                .array();
    }
}

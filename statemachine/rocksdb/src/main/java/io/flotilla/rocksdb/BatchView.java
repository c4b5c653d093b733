package io.flotilla.rocksdb;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatchWithIndex;
import org.rocksdb.WriteOptions;

/** The writes of one batch of commands, on top of the stored state. A database has one at a time. */
final class BatchView extends View implements WriteView {
    private final WriteBatchWithIndex writes = new WriteBatchWithIndex(true);
    private final RocksDB db;
    private long writeCount;
    private long writtenBytes;
    private boolean committed;

    BatchView(RocksDB db, Path directory, EmptyStarts emptyStarts, HotKey hotKey) {
        super(directory, emptyStarts, hotKey, db.getLatestSequenceNumber() + 1);
        this.db = db;
    }

    @Override
    byte @Nullable [] read(byte[] storedKey) throws RocksDBException {
        return writes.getFromBatchAndDB(db, reads, storedKey);
    }

    @Override
    RocksIterator newIterator(ReadOptions options) {
        return writes.newIteratorWithBase(db.getDefaultColumnFamily(), db.newIterator(options), options);
    }

    @Override
    long writeCount() {
        return writeCount;
    }

    /** The size of the written keys and values. */
    long writtenBytes() {
        return writtenBytes;
    }

    @Override
    public void put(byte[] key, byte[] value) {
        requireUsable();
        Objects.requireNonNull(value, "value");
        byte[] stored = Keys.stored(key);
        emptyStarts.beforePut(stored, version);
        writeCount++;
        writtenBytes += (long) key.length + value.length;
        try {
            writes.put(stored, value);
            hotKey.afterWrite(key, value, version);
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    @Override
    public void delete(byte[] key) {
        requireUsable();
        byte[] stored = Keys.stored(key);
        writeCount++;
        writtenBytes += key.length;
        try {
            writes.delete(stored);
            hotKey.afterWrite(key, null, version);
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    @Override
    public int deleteRange(byte[] from, byte @Nullable [] to, int limit) {
        List<byte[]> keys = collect(from, to, limit, (key, cursor) -> Keys.fromStored(key));
        keys.forEach(this::delete);
        return keys.size();
    }

    /** Stores the writes and {@code progress} atomically. */
    void commit(WriteOptions options, LastApplied progress) {
        requireUsable();
        try {
            progress.addTo(writes);
            db.write(options, writes);
            committed = true;
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    @Override
    void release() {
        if (!committed) {
            emptyStarts.clear();
            hotKey.forget();
        }
        super.release();
        writes.close();
    }
}

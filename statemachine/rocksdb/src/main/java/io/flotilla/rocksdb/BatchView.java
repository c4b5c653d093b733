package io.flotilla.rocksdb;

import java.nio.file.Path;
import java.util.ArrayList;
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
    private final Garbage garbage;
    // These reach the garbage with the commit, or a compaction could run before their deletes.
    private final List<Garbage.Span> deleted = new ArrayList<>();
    private final List<Garbage.Span> requested = new ArrayList<>();
    private long writeCount;
    private long writtenBytes;
    private boolean committed;

    BatchView(RocksDB db, Path directory, EmptyStarts emptyStarts, HotKey hotKey, Garbage garbage) {
        super(directory, emptyStarts, hotKey, db.getLatestSequenceNumber() + 1);
        this.db = db;
        this.garbage = garbage;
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
        int weight = garbage.nextWeight();
        if (weight > 0) {
            byte[] stored = Keys.stored(key);
            long bytes = weight * sizeOf(stored);
            if (bytes > 0) {
                deleted.add(new Garbage.Span(stored, stored, bytes));
            }
        }
        remove(key);
    }

    /** A delete needs no read, so one that fails must not fail the batch. */
    private long sizeOf(byte[] storedKey) {
        try {
            int length = db.get(reads, storedKey, new byte[0]);
            return length < 0 ? 0 : (long) storedKey.length + length;
        } catch (RocksDBException e) {
            return 0;
        }
    }

    private void remove(byte[] key) {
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
        long[] bytes = {0};
        List<byte[]> keys = collect(from, to, limit, (key, cursor) -> {
            bytes[0] += (long) key.length + cursor.valueLength();
            return Keys.fromStored(key);
        });
        keys.forEach(this::remove);
        if (!keys.isEmpty()) {
            deleted.add(new Garbage.Span(Keys.stored(keys.get(0)), Keys.stored(keys.get(keys.size() - 1)), bytes[0]));
        }
        return keys.size();
    }

    @Override
    public void reclaim(byte[] from, byte @Nullable [] to) {
        requireUsable();
        Garbage.Span range = new Garbage.Span(Keys.stored(from), Keys.storedBound(to), 0);
        if (Keys.isBefore(range.low(), range.high())) {
            requested.add(range);
        }
    }

    /** Stores the writes and {@code progress} atomically. */
    void commit(WriteOptions options, LastApplied progress) {
        requireUsable();
        try {
            progress.addTo(writes);
            db.write(options, writes);
            committed = true;
            deleted.forEach(garbage::add);
            requested.forEach(garbage::request);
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

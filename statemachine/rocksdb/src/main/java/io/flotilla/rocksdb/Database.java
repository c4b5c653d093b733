package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * One replica's RocksDB. The key {@code 0x00} holds the applied index and the group time, as big-endian i64. Each key
 * of the user follows a byte {@code 0x01}.
 *
 * <p>Writes go to RocksDB's WAL, and {@link #sync} syncs that. The engine syncs every few seconds, so a flush for each
 * sync would fill level 0 with tiny files.
 */
final class Database implements AutoCloseable {
    private static final byte[] PROGRESS_KEY = {0};

    /** The last entry that was applied, and its group time. */
    record Progress(long index, long timeMs) {}

    private final Options options;
    private final Path directory;
    private final RocksDB db;
    private final WriteOptions unsynced;
    /** The views of the hashes that have not begun. */
    private final Set<SnapshotView> hashViews = ConcurrentHashMap.newKeySet();
    /**
     * Calls that may overlap {@link #close} hold the read lock: a hash that a reader has obtained, and other groups'
     * flushes.
     */
    private final ReadWriteLock inUse = new ReentrantReadWriteLock();

    private volatile boolean closing;

    /** Takes over {@code options}, even if it throws. */
    Database(Options options, Path directory) throws RocksDBException {
        this.options = options;
        this.directory = directory;
        try {
            this.db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException | RuntimeException e) {
            options.close();
            throw e;
        }
        this.unsynced = new WriteOptions();
    }

    static UncheckedIOException failure(RocksDBException cause) {
        return new UncheckedIOException(new IOException("RocksDB failed: " + cause.getMessage(), cause));
    }

    Progress progress() throws RocksDBException {
        byte[] stored = db.get(PROGRESS_KEY);
        if (stored == null) {
            return new Progress(0, 0);
        }
        ByteBuffer fields = ByteBuffer.wrap(stored);
        return new Progress(fields.getLong(), fields.getLong());
    }

    SnapshotView newSnapshot() {
        return new SnapshotView(db);
    }

    /** A hash of the current state. It can be computed once, and only while the database is open. */
    StateHash newHash() {
        SnapshotView view = newSnapshot();
        hashViews.add(view);
        return stop -> {
            inUse.readLock().lock();
            try {
                if (!hashViews.remove(view)) {
                    throw new IllegalStateException("the hash was already computed, or its database is closed");
                }
                try (view) {
                    return view.hash(() -> closing || stop.isStopped());
                }
            } finally {
                inUse.readLock().unlock();
            }
        };
    }

    BatchView newBatch() {
        return new BatchView(db);
    }

    /** Stores a batch's writes and its progress atomically. */
    void commit(BatchView batch, Progress progress) throws RocksDBException {
        batch.writes.put(
                PROGRESS_KEY,
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(progress.index)
                        .putLong(progress.timeMs)
                        .array());
        db.write(unsynced, batch.writes);
    }

    void sync() throws RocksDBException {
        db.flushWal(true);
    }

    /** The approximate size of the data in memtables; 0 if there is none, or the database is closed. Thread safe. */
    long unflushedBytes() {
        inUse.readLock().lock();
        try {
            boolean empty = closing
                    || (db.getLongProperty("rocksdb.num-entries-active-mem-table") == 0
                            && db.getLongProperty("rocksdb.num-immutable-mem-table") == 0);
            return empty ? 0 : db.getLongProperty("rocksdb.cur-size-all-mem-tables");
        } catch (RocksDBException e) {
            return 0; // it could not be flushed either
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** Waits until the memtables are in table files. Does nothing once the database is closed. Thread safe. */
    void flush() throws RocksDBException {
        inUse.readLock().lock();
        try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
            if (!closing) {
                db.flush(waiting);
            }
        } finally {
            inUse.readLock().unlock();
        }
    }

    void checkpoint(Path target) throws IOException, RocksDBException {
        Checkpoints.create(db, directory, target);
    }

    @Override
    public void close() throws RocksDBException {
        closing = true;
        inUse.writeLock().lock();
        try (options;
                unsynced) {
            hashViews.forEach(SnapshotView::close);
            hashViews.clear();
            db.closeE();
        } finally {
            inUse.writeLock().unlock();
        }
    }
}

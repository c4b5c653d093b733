package io.flotilla.rocksdb;

import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.Snapshot;

/**
 * RocksDB's content after one write-back, as a snapshot that all views share until the next. The newest one keeps no
 * replaced value from a compaction, because nothing was written after it. Thread safe.
 */
final class StoredState {
    final RocksDB db;
    /** Of the last batch that it includes; see {@link EmptyStarts}. */
    final long version;
    /** Shared, so copy them to change them. */
    final ReadOptions reads;

    private final @Nullable Snapshot snapshot;
    private final AtomicInteger users = new AtomicInteger(1);

    private final Set<StoredState> open;

    /**
     * The caller is the first user.
     *
     * @param open holds this state until it is closed
     */
    StoredState(RocksDB db, long version, Set<StoredState> open) {
        this(db, version, open, true);
    }

    /** Has no snapshot, and so reads whatever RocksDB has got last. */
    static StoredState latest(RocksDB db, Set<StoredState> open) {
        return new StoredState(db, 0, open, false);
    }

    private StoredState(RocksDB db, long version, Set<StoredState> open, boolean fixed) {
        this.open = open;
        this.db = db;
        this.version = version;
        this.reads = new ReadOptions();
        // After a lack of heap, a snapshot that nobody knows would keep the database from closing. So it comes last.
        open.add(this);
        this.snapshot = fixed ? db.getSnapshot() : null;
        reads.setSnapshot(snapshot);
    }

    /** Adds a user, unless the last one has left. */
    boolean tryRetain() {
        return users.getAndUpdate(count -> count <= 0 ? count : count + 1) > 0;
    }

    void release() {
        if (users.decrementAndGet() == 0) {
            close();
        }
    }

    boolean isClosed() {
        return users.get() <= 0;
    }

    /** Frees the snapshot once, even if users remain. They must not touch the database after it is closed. */
    synchronized void close() {
        if (open.contains(this)) {
            users.set(0);
            reads.close();
            db.releaseSnapshot(snapshot); // accepts null
            open.remove(this);
        }
    }
}

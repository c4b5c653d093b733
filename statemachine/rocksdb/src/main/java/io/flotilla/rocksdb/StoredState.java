package io.flotilla.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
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

    private final Snapshot snapshot;
    private final AtomicInteger users = new AtomicInteger(1);

    /** The caller is the first user. */
    StoredState(RocksDB db, long version) {
        this.db = db;
        this.version = version;
        this.snapshot = db.getSnapshot();
        this.reads = new ReadOptions().setSnapshot(snapshot);
    }

    /** Adds a user, unless the last one has left. */
    boolean tryRetain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    void release() {
        if (users.decrementAndGet() == 0) {
            reads.close();
            db.releaseSnapshot(snapshot);
        }
    }
}

package io.flotilla.rocksdb;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The write-back cache of one database. Batches change rows on the heap, and many batches reach RocksDB as one sorted
 * write, in which each key occurs once. Thread safe. Readers do not take its lock.
 *
 * <p><b>Why it is safe.</b>
 *
 * <ol>
 *   <li>A view reads one immutable {@link State}: changed rows on top of a snapshot. A commit publishes the next. So a
 *       lookup sees one point in time, and a batch that is not committed leaves no trace.
 *   <li>A write-back stores all changed rows with the {@link LastApplied} of their last batch, atomically. So RocksDB
 *       always holds a prefix of the batches. The engine keeps the log after the last sync, which writes back first.
 *   <li>A write-back may overlap the open batch. That batch keeps its older snapshot, and commits rows that include
 *       the written ones. Storing those again changes nothing.
 *   <li>After a failed write-back, RocksDB's content is unknown, so nothing more is written or committed.
 * </ol>
 */
final class RowCache implements AutoCloseable {
    /** The heap that a {@link Garbage.Span} takes besides its keys. */
    private static final int SPAN_OVERHEAD_BYTES = 80;

    /** @param version counts the batches since the database was opened */
    record State(StoredState stored, ChangedRows changed, long version) {}

    final Path directory;
    final EmptyStarts emptyStarts = new EmptyStarts();
    final Garbage garbage;

    private final RocksDB db;
    private final RowBudget budget;
    private final RecentRows.Owner owner = new RecentRows.Owner();
    private final WriteOptions unsynced = new WriteOptions();
    private final Set<StoredState> snapshots = ConcurrentHashMap.newKeySet();
    private volatile State state;

    // The lock guards the other fields.
    // These reach the garbage with the write-back, or a compaction could run before their deletes.
    private final List<Garbage.Span> deleted = new ArrayList<>();
    private long spanBytes;
    /** This database's share of the budget. */
    private long heldBytes;
    /** Null if RocksDB has every committed batch. */
    private @Nullable LastApplied unwritten;

    private boolean writtenSinceCheck;
    private @Nullable RuntimeException failure;
    private LongConsumer afterWrite = bytes -> {};

    RowCache(RocksDB db, Path directory, RowBudget budget, Garbage garbage) {
        this.db = db;
        this.directory = directory;
        this.budget = budget;
        this.garbage = garbage;
        this.state = new State(new StoredState(db, 0, snapshots), ChangedRows.NONE, 0);
    }

    /** @param listener gets about the memory that a write-back has added to the memtable. It may block */
    synchronized void afterEachWrite(LongConsumer listener) {
        afterWrite = listener;
    }

    /** Returns the newest state. The caller must release its stored part. */
    State retain() {
        for (State seen = state; ; ) {
            if (seen.stored.tryRetain()) {
                return seen;
            }
            State newer = state;
            if (newer.stored.equals(seen.stored)) {
                throw new IllegalStateException("the RocksDB database in " + directory + " is closed");
            }
            seen = newer;
        }
    }

    /** As {@link #retain}, for a state without changed rows. */
    synchronized State retainWritten() {
        writeBack();
        return retain();
    }

    /** Returns a copy of the value that a view with these parts has. */
    byte @Nullable [] get(StoredState stored, ChangedRows changed, byte[] key) throws RocksDBException {
        ChangedRows.Row row = changed.get(key);
        if (row != null) {
            return hit(row.value);
        }
        RecentRows.Value recent = budget.recent.find(owner, key, stored.version);
        if (recent != null) {
            return hit(recent.bytes());
        }
        budget.misses.increment();
        byte[] value = db.get(stored.reads, key);
        budget.recent.offer(owner, key, value, stored.version);
        return value;
    }

    private byte @Nullable [] hit(byte @Nullable [] value) {
        budget.hits.increment();
        return value == null ? null : value.clone();
    }

    /**
     * Publishes the next state, and writes it back first if it asks for a compaction or exceeds the budget.
     *
     * @param changed the rows of the state on which the batch began, with its writes
     */
    synchronized void commit(
            ChangedRows changed, LastApplied progress, List<Garbage.Span> deletes, List<Garbage.Span> requests) {
        requireSound();
        for (Garbage.Span span : deletes) {
            deleted.add(span);
            spanBytes += (long) SPAN_OVERHEAD_BYTES + span.low().length + span.high().length;
        }
        long bytes = changed.heapBytes() + spanBytes;
        // Work that waits for disk space must see a requested compaction at once.
        if (requests.isEmpty() && budget.tryResize(heldBytes, bytes)) {
            heldBytes = bytes;
            state = new State(state.stored, changed, state.version + 1);
            unwritten = progress;
        } else {
            write(changed, progress, state.version + 1);
            requests.forEach(garbage::request);
        }
    }

    /** Gives RocksDB all committed batches. Blocks while it stalls writes. */
    synchronized void writeBack() {
        requireSound();
        if (unwritten != null) {
            write(state.changed, unwritten, state.version);
        }
    }

    private void requireSound() {
        if (failure != null) {
            throw failure;
        }
    }

    private void write(ChangedRows changed, LastApplied progress, long version) {
        StoredState old = state.stored;
        try (WriteBatch batch = new WriteBatch((int) Math.min(1 << 30, changed.heapBytes()))) {
            changed.forEach(row -> {
                if (row.value == null) {
                    batch.delete(row.key);
                } else {
                    batch.put(row.key, row.value);
                }
            });
            progress.addTo(batch);
            db.write(unsynced, batch);
            budget.recent.advance(owner, changed, version);
            state = new State(new StoredState(db, version, snapshots), ChangedRows.NONE, version);
        } catch (RocksDBException e) {
            failure = Failures.of(directory, e);
            throw failure;
        } catch (RuntimeException | Error e) {
            failure = new IllegalStateException("a write to RocksDB in " + directory + " has failed: " + e, e);
            throw e;
        }
        writtenSinceCheck = true;
        old.release();
        deleted.forEach(garbage::add);
        forgetUnwritten();
        afterWrite.accept(changed.heapBytes());
    }

    private void forgetUnwritten() {
        unwritten = null;
        deleted.clear();
        spanBytes = 0;
        budget.release(heldBytes);
        heldBytes = 0;
    }

    /**
     * Call periodically. Writes back if there are deletes to reclaim, or if nothing was written since the last call. A
     * busy database keeps its rows, because it replaces more of them in a longer time.
     */
    synchronized void writeBackIfDue() {
        if (!writtenSinceCheck || spanBytes > 0) {
            tryWriteBack();
        }
        writtenSinceCheck = false;
    }

    /** For callers that cannot act on a failure. The next commit or sync throws it. */
    private void tryWriteBack() {
        try {
            writeBack();
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    /** Writes back if it can. Otherwise the next start applies these batches again, as after a crash. */
    @Override
    public synchronized void close() {
        afterWrite = bytes -> {};
        try (unsynced) {
            tryWriteBack();
        } finally {
            failure = new IllegalStateException("the RocksDB database in " + directory + " is closed");
            forgetUnwritten();
            snapshots.forEach(StoredState::close); // a call that hangs may still hold one
        }
    }
}

package io.flotilla.rocksdb;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
 * write, in which each key occurs once. That write runs beside the next batches. Thread safe. Readers take no lock.
 *
 * <p><b>Why it is safe.</b>
 *
 * <ol>
 *   <li>A view reads one immutable {@link State}: changed rows on top of a snapshot. A commit publishes the next. So a
 *       lookup sees one point in time, and a batch that is not committed leaves no trace.
 *   <li>A write-back stores the changed rows of one state with that state's {@link LastApplied}, atomically. So
 *       RocksDB always holds a prefix of the batches. The engine keeps the log after the last sync, which writes back
 *       first.
 *   <li>A write-back freezes the changed rows, and later batches change a layer above them. One step replaces the
 *       frozen layer by the snapshot that has its rows, so no view's content changes. Write-backs run one at a time,
 *       the frozen layer first.
 *   <li>The open batch keeps its older snapshot and layers, and commits only its active layer. If another thread has
 *       frozen rows meanwhile, that layer includes those rows. Storing them again changes nothing.
 *   <li>Until a write-back has published its state, RocksDB's content counts as unknown. If the write-back fails in any
 *       way, nothing more is written or committed.
 *   <li>After {@link #abandon} nothing more is written. Later batches stay in the heap, and end as in a crash.
 * </ol>
 */
final class RowCache implements RowSource, AutoCloseable {
    /** A write-back after {@link #abandon}, or one that it has ended. */
    static final class Abandoned extends IllegalStateException {
        private static final long serialVersionUID = 1;

        Abandoned(Path directory) {
            super("the replica is stopping, and RocksDB in " + directory
                    + " stalls writes; its next start applies the latest commands again");
        }
    }

    /** An update that would keep more than this in the heap after {@link #abandon} fails. */
    private static final long MAX_ABANDONED_BYTES = 32 << 20;

    final Path directory;
    final EmptyStarts emptyStarts = new EmptyStarts();
    final Garbage garbage;
    final KeyFilter filter;

    private final RocksDB db;
    private final RowBudget budget;
    private final RecentRows.Owner owner = new RecentRows.Owner();
    private final WriteOptions unsynced = new WriteOptions();
    private final Set<StoredState> snapshots = ConcurrentHashMap.newKeySet();
    private volatile State state;
    private volatile boolean abandoned;
    private volatile @Nullable Throwable failure;
    private volatile LongConsumer afterWrite = bytes -> {};
    private final BackgroundTask backgroundWrite;

    /** Held during a write-back. Taken before the lock of {@code this}, which is never held during I/O. */
    private final Object writeLock = new Object();

    // These fields and the state change under the lock of this.
    /** The state whose changed rows are the frozen layer. */
    private volatile @Nullable State frozen;
    /** This database's share of the budget. */
    private long heldBytes;

    RowCache(RocksDB db, Path directory, RowBudget budget, Garbage garbage) {
        this.db = db;
        this.directory = directory;
        this.budget = budget;
        this.garbage = garbage;
        this.filter = new KeyFilter(budget);
        this.state = new State(new StoredState(db, 0, snapshots), ChangedRows.NONE, null, 0);
        this.backgroundWrite = new BackgroundTask(budget.writeBacks, this::writeInBackground);
    }

    /** @param listener gets about the memory that a write-back has added to the memtable. It may block */
    void afterEachWrite(LongConsumer listener) {
        afterWrite = listener;
    }

    /** Returns the newest state. The caller must release its stored part. */
    State retain() {
        for (State seen = state; ; ) {
            if (seen.stored().tryRetain()) {
                return seen;
            }
            State newer = state;
            if (newer.stored().equals(seen.stored())) {
                throw new IllegalStateException("the RocksDB database in " + directory + " is closed");
            }
            seen = newer;
        }
    }

    long unwrittenBytes() {
        return state.changed().heapBytes();
    }

    /** As {@link #retain}, for a state without changed rows that has all batches committed before the call. */
    State retainWritten() {
        writeBack();
        StoredState stored = retain().stored();
        return new State(stored, ChangedRows.NONE, null, stored.version);
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public KeySpace keys() {
        return KeySpace.WHOLE;
    }

    @Override
    public EmptyStarts emptyStarts() {
        return emptyStarts;
    }

    @Override
    public Garbage garbage() {
        return garbage;
    }

    @Override
    public UncheckedIOException onFailure(RocksDBException cause) {
        return Failures.of(directory, cause);
    }

    @Override
    public byte @Nullable [] get(StoredState stored, ChangedRows changed, byte[] key) throws RocksDBException {
        ChangedRows.Row row = changed.get(key);
        if (row != null) {
            return hit(row.value);
        } else if (filter.lacks(key, stored.version)) {
            budget.filtered.increment();
            filter.onFilteredGet();
            return hit(null);
        }
        RecentRows.Value recent = budget.recent.find(owner, key, stored.version);
        if (recent != null) {
            return hit(recent.bytes());
        }
        budget.misses.increment();
        byte[] value = db.get(stored.reads, key);
        if (value == null) {
            filter.onAbsentRead();
        }
        budget.recent.offer(owner, key, value, stored.version);
        return value;
    }

    private byte @Nullable [] hit(byte @Nullable [] value) {
        budget.hits.increment();
        return value == null ? null : value.clone();
    }

    /** Publishes the next state, and writes it back first if it asks for a compaction or exceeds the budget. */
    @Override
    public void commit(ChangedRows changed, LastApplied progress, List<Span> requests) {
        // Work that waits for disk space must see a requested compaction at once.
        if (requests.isEmpty() && tryPublish(changed, progress)) {
            return;
        }
        synchronized (writeLock) {
            try {
                writeFrozen();
                if (!requests.isEmpty() || !tryPublish(changed, progress)) {
                    write(nextState(changed, progress));
                    requests.forEach(garbage::request);
                }
            } catch (Abandoned e) {
                if (changed.heapBytes() > MAX_ABANDONED_BYTES) {
                    throw e;
                }
                synchronized (this) {
                    state = nextState(changed, progress);
                }
            }
        }
    }

    /** Returns false if the budget has no capacity for the rows. */
    private synchronized boolean tryPublish(ChangedRows changed, LastApplied progress) {
        requireSound();
        State next = nextState(changed, progress);
        if (!budget.tryResize(heldBytes, next.changed())) {
            return false;
        }
        heldBytes = next.changed().heapBytes();
        state = next;
        if (budget.isWriteBackDue(next.changed())) {
            startWriteBack();
        }
        return true;
    }

    private synchronized State nextState(ChangedRows changed, LastApplied progress) {
        return new State(
                state.stored(), changed.over(frozen == null ? null : frozen.changed()), progress, state.version() + 1);
    }

    /** Starts a write-back unless one is in flight, and returns the newest version. Call it between batches. */
    synchronized long startWriteBack() {
        if (tryFreeze()) {
            backgroundWrite.schedule();
        }
        return state.version();
    }

    private synchronized boolean tryFreeze() {
        State last = state;
        if (frozen != null || last.unwritten() == null) {
            return false;
        }
        state = new State(last.stored(), ChangedRows.NONE.over(last.changed()), null, last.version());
        frozen = last;
        return true;
    }

    /** Call it before RocksDB's work is cancelled, which fails a stalled write. It does not wait for that write. */
    void abandon() {
        abandoned = true;
    }

    /** Gives RocksDB all committed batches. Blocks while it stalls writes. */
    void writeBack() {
        writeBackUpTo(state.version());
    }

    /** As {@link #writeBack}, for at least the batches up to this version. */
    void writeBackUpTo(long version) {
        synchronized (writeLock) {
            requireSound();
            while (state.stored().version < version) {
                tryFreeze();
                writeFrozen();
            }
        }
    }

    private void writeInBackground() {
        synchronized (writeLock) {
            try {
                writeFrozen();
            } catch (RuntimeException e) {
                // the next commit, sync or close reports a failed write
            }
        }
    }

    /** The failure that has ended all writes; null if there is none. */
    @Nullable
    Throwable failure() {
        return failure;
    }

    private void requireSound() {
        Throwable first = failure;
        if (first != null) {
            throw Failures.again(directory, first);
        }
    }

    private void writeFrozen() {
        requireSound();
        State next = frozen;
        if (next != null) {
            write(next);
        }
    }

    /** Needs the write lock, and a state with one layer on top of the newest snapshot. */
    private void write(State next) {
        if (abandoned) {
            throw new Abandoned(directory);
        }
        List<Span> hidden = new ArrayList<>();
        try {
            store(next, hidden);
        } catch (RocksDBException e) {
            if (abandoned) {
                throw new Abandoned(directory);
            }
            failure = e; // first, because the translation needs heap
            RuntimeException translated = Failures.of(directory, e);
            failure = translated;
            throw translated;
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
        next.stored().release();
        hidden.forEach(garbage::add); // only now, or a compaction could run before their tombstones
        afterWrite.accept(next.changed().heapBytes());
    }

    private void store(State next, List<Span> hidden) throws RocksDBException {
        List<ChangedRows.Row> rows = rowsToWrite(next, hidden);
        try (WriteBatch batch = WriteBatches.of(rows)) {
            Objects.requireNonNull(next.unwritten()).addTo(batch);
            filter.beforeWrite(next.version());
            db.write(unsynced, batch);
        }
        filter.afterWrite(rows);
        budget.recent.advance(owner, rows, next.version());
        publishWritten(new StoredState(db, next.version(), snapshots));
    }

    private synchronized void publishWritten(StoredState stored) {
        State last = state;
        state = last.version() > stored.version
                ? new State(stored, last.changed().over(null), last.unwritten(), last.version())
                : new State(stored, ChangedRows.NONE, null, stored.version);
        frozen = null;
        shrinkShareTo(state.changed().heapBytes());
    }

    /** Leaves out the deletion of a row that RocksDB has never got. */
    private List<ChangedRows.Row> rowsToWrite(State next, List<Span> hidden) {
        List<ChangedRows.Row> rows = new ArrayList<>(next.changed().count());
        for (ChangedRows.Row row : next.changed().activeRows()) {
            if (row.value != null
                    || (!filter.lacks(row.key, next.stored().version)
                            && garbage.mayHide(next.stored(), row.key, hidden))) {
                rows.add(row);
            }
        }
        return rows;
    }

    private synchronized void shrinkShareTo(long bytes) {
        budget.release(heldBytes - bytes);
        heldBytes = bytes;
    }

    /** Writes back if it can. Otherwise the next start applies these batches again, as after a crash. */
    void writeBackForClose() {
        afterWrite = bytes -> {};
        try {
            writeBack();
        } catch (RuntimeException | OutOfMemoryError e) {
            // nothing is lost, because the engine keeps the log after the last sync
        }
    }

    @Override
    public void close() {
        synchronized (writeLock) {
            try (unsynced) {
                writeBackForClose();
            } finally {
                abandoned =
                        true; // keeps a queued write-back from the closed database, even if the next line lacks heap
                failure = new IllegalStateException("the RocksDB database in " + directory + " is closed");
                shrinkShareTo(0);
                filter.drop();
                snapshots.forEach(StoredState::close); // a call that hangs may still hold one
            }
        }
    }
}

package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.managed.Timeouts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactionStyle;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The life of an open RocksDB: the checks before it opens, its flushes and compactions, and its close. Subclasses
 * write to it. Its methods throw RocksDB's errors as {@link Failures} translates them.
 */
abstract class OpenDatabase implements AutoCloseable, Reclaimer.Owner {
    /** The memory of the memtable that accepts writes, and that of all unflushed ones. */
    record Memtables(long activeBytes, long allBytes) {}

    static final long CLOSE_STALL_MS = 2_000;

    final CheckedOptions options;
    final Path directory;
    private final Supplier<Disk> disk;
    final RocksDB db;
    private final WalSequence walSequence;

    final Garbage garbage;
    final Reclaimer reclaimer;
    private final Object reclaiming = new Object();
    private final AtomicBoolean aborting = new AtomicBoolean();
    private final List<String> warnings;
    private final boolean compacts;
    /** False if the application has set its own limit on open files. */
    private final boolean adaptsOpenFiles;

    private volatile int openFileLimit;
    private final long arenaBlockBytes;
    private final long fullMemtableBytes;

    /**
     * Calls that may overlap {@link #close} hold the read lock: a hash that a reader has obtained, a sync, metrics, and
     * other groups' flushes.
     */
    private final ReadWriteLock inUse = new ReentrantReadWriteLock();

    private volatile boolean closing;
    /** Completes once the replica has been stopping for {@link #CLOSE_STALL_MS}. */
    private final CompletableFuture<Boolean> overdue = new CompletableFuture<>();
    /** Whether a flush has failed since the last write. */
    private volatile boolean unflushable;
    /** Changes under the lock of {@code this}. */
    private volatile boolean damaged;
    /** Whether the reclaimer has paused RocksDB's compactions. Guarded by {@code this}, as is the next. */
    private boolean paused;
    /** Null if RocksDB's setting is unknown. */
    private @Nullable Boolean switchedOff = false;
    /** RocksDB's count at the last {@link #relieve}. Guarded by {@link #reclaiming}. */
    private long backgroundErrors;

    /** Takes over {@code options}, even if it throws. */
    OpenDatabase(CheckedOptions options, Path directory, Supplier<Disk> disk) throws IOException {
        this.options = options;
        this.directory = directory;
        try {
            DatabaseFiles files = new DatabaseFiles(directory);
            this.warnings = options.enforce(files.holdDatabase());
            this.walSequence = WalSequence.replayAfter(files.holdDatabase() ? check(options, directory, files) : 0);
            files.syncWal();
            // RocksDB starts compactions at once, and by then has counted its files against the limit.
            options.spaceLimit.update(disk.get(), files.tableBytes());
            this.db = open(options, directory, walSequence);
        } catch (IOException | RuntimeException e) {
            options.close();
            throw e;
        }
        this.garbage = new Garbage(diskBytes() > 0);
        this.disk = disk;
        this.reclaimer = new Reclaimer(db, garbage, options.targetFileSizeBase(), this);
        this.compacts = !options.disableAutoCompactions() && options.compactionStyle() != CompactionStyle.FIFO;

        this.openFileLimit = options.maxOpenFiles() < 0 ? Integer.MAX_VALUE : options.maxOpenFiles();
        this.adaptsOpenFiles = openFileLimit == Descriptors.MIN_OPEN_FILES;
        // RocksDB applies the same minimum and the same default.
        this.fullMemtableBytes = Math.max(64 << 10, options.writeBufferSize());
        this.arenaBlockBytes =
                options.arenaBlockSize() > 0 ? options.arenaBlockSize() : Math.min(1 << 20, fullMemtableBytes / 8);
    }

    private static long check(Options options, Path directory, DatabaseFiles files) throws IOException {
        try (Verifier verifier = new Verifier(options, directory)) {
            return verifier.checkBeforeOpen(files);
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        }
    }

    private static RocksDB open(Options options, Path directory, WalSequence wal) {
        try {
            return RocksDB.open(
                    options.walFilter() == null ? options.setWalFilter(wal) : options, directory.toString());
        } catch (RocksDBException e) {
            wal.close();
            throw Failures.of(directory, e);
        }
    }

    List<String> warnings() {
        return warnings;
    }

    LastApplied progress() {
        try {
            return LastApplied.readFrom(db);
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        }
    }

    /** Gives the listener about the memory of each write, if the database needs the limit that several share. */
    void afterEachWrite(LongConsumer listener) {}

    final void onWritten() {
        unflushable = false;
    }

    /**
     * Takes over a view, for a hash that can be computed once, and only while the database is open.
     *
     * @param hashViews holds the view until the hash begins; see {@link #dropHashes}
     */
    StateHash newHash(SnapshotView view, Set<SnapshotView> hashViews) {
        hashViews.add(view);
        return stop -> {
            inUse.readLock().lock();
            try {
                if (!hashViews.remove(view)) {
                    throw new IllegalStateException("the hash was already computed, or its database is closed");
                }
                try {
                    return view.hash(() -> closing || stop.isStopped());
                } catch (DamagedStateException e) {
                    setDamaged(true);
                    throw e;
                } finally {
                    view.release();
                }
            } finally {
                inUse.readLock().unlock();
            }
        };
    }

    /** Releases the views of the hashes that have not begun. */
    static void dropHashes(Set<SnapshotView> hashViews) {
        for (SnapshotView view : List.copyOf(hashViews)) {
            if (hashViews.remove(view)) {
                view.release();
            }
        }
    }

    /** Pauses compactions while the state is damaged, because one that meets the damage fails all later writes. */
    synchronized void setDamaged(boolean value) {
        damaged = value;
        setPaused(paused);
    }

    @Override
    public void pauseCompactions() {
        setPaused(true);
    }

    private synchronized void setPaused(boolean value) {
        paused = value;
        boolean off = paused || damaged;
        if (!Objects.equals(switchedOff, off)) {
            switchedOff = null;
            try {
                db.setOptions(MutableColumnFamilyOptions.builder()
                        .setDisableAutoCompactions(off || options.disableAutoCompactions())
                        .build());
                switchedOff = off;
            } catch (RocksDBException e) {
                // the next call tries again, at the latest after the next run of the reclaimer
            }
        }
    }

    @Override
    public boolean isStopped() {
        return closing || damaged;
    }

    @Override
    public Disk disk() {
        Disk now = disk.get();
        limitCompactions(now);
        return now;
    }

    void fsyncWal() {
        inUse.readLock().lock();
        try {
            if (closing) {
                throw new IllegalStateException("the RocksDB database in " + directory + " is closed");
            }
            db.flushWal(true);
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** The memory that a flush would free, approximately. Thread safe. */
    Memtables memtables() {
        if (unflushable) {
            return new Memtables(0, 0);
        }
        long used = property("rocksdb.cur-size-active-mem-table");
        long flushing = Math.max(0, property("rocksdb.cur-size-all-mem-tables") - used);
        // RocksDB's sizes leave out the unused rest of a memtable's last block.
        long active = property("rocksdb.num-entries-active-mem-table") == 0 ? 0 : used + arenaBlockBytes;
        return new Memtables(active, active + (flushing == 0 ? 0 : flushing + arenaBlockBytes));
    }

    long fullMemtableBytes() {
        return fullMemtableBytes;
    }

    /** The size of the table and blob files. Thread safe. */
    long diskBytes() {
        return property("rocksdb.total-sst-files-size") + property("rocksdb.total-blob-file-size");
    }

    /** The number of table files; 0 once the database is closing. Thread safe. */
    int tableCount() {
        int[] count = {0};
        whileOpen(() -> count[0] = (int) db.getColumnFamilyMetaData().fileCount());
        return count[0];
    }

    int openFileLimit() {
        return openFileLimit;
    }

    /** Ignores a small change, because RocksDB writes a file for each. Called by one thread at a time. */
    void limitOpenFiles(int limit) {
        if (adaptsOpenFiles && Math.abs(limit - openFileLimit) > openFileLimit / 8) {
            whileOpen(() -> {
                db.setDBOptions(
                        MutableDBOptions.builder().setMaxOpenFiles(limit).build());
                openFileLimit = limit;
            });
        }
    }

    /** Whether a write would now wait for a flush or a compaction. Thread safe. */
    boolean isStalled() {
        return property("rocksdb.is-write-stopped") > 0;
    }

    /** Returns 0 once the database is closing, and does not wait for that. */
    private long property(String name) {
        if (!inUse.readLock().tryLock()) {
            return 0;
        }
        try {
            return closing ? 0 : db.getLongProperty(name);
        } catch (RocksDBException e) {
            throw new IllegalStateException("this version of RocksDB lacks the property " + name, e);
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** As {@link #flush}, without waiting. */
    void startFlush() {
        requestFlush(false);
    }

    /**
     * Waits until the memtables are in table files. Does nothing once the database is closed. Thread safe. A failure is
     * not thrown, because the caller may be another group. RocksDB reports it to this group's next write.
     */
    void flush() {
        requestFlush(true);
    }

    private void requestFlush(boolean wait) {
        if (!inUse.readLock().tryLock()) {
            return;
        }
        try (FlushOptions flush = new FlushOptions().setWaitForFlush(wait).setAllowWriteStall(true)) {
            if (!closing) {
                db.flush(flush);
            }
        } catch (RocksDBException e) {
            // While writes are stopped, RocksDB has started the flush, and only says that it did not wait.
            if (!Failures.hasCode(e, Status.Code.TryAgain)) {
                unflushable = true;
            }
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** Runs the {@link Reclaimer}, unless writes are stalled, behind which its flush would wait. Blocks. */
    void reclaim() {
        compact(() -> {
            if (!isStalled()) {
                reclaimer.run();
            }
        });
    }

    /** Maintains the {@link KeyFilter}, if the database has one. Blocks. */
    void buildFilter() {}

    /** Calls {@link Reclaimer#relieve} if the {@link SpaceLimit} has refused a compaction since the last call. */
    void relieve() {
        compact(() -> {
            long before = backgroundErrors;
            backgroundErrors = property("rocksdb.background-errors"); // it counts each refusal
            if (backgroundErrors > before) {
                reclaimer.relieve();
            }
        });
    }

    interface Work {
        void run() throws RocksDBException;
    }

    private void compact(Work work) {
        whileOpen(() -> {
            synchronized (reclaiming) {
                try {
                    if (compacts && !damaged) {
                        work.run();
                    }
                } finally {
                    setPaused(false);
                }
            }
        });
    }

    /** Lets only compactions start that fit on this disk. Thread safe. */
    void limitCompactions(Disk disk) {
        whileOpen(() -> options.spaceLimit.update(disk, 0));
    }

    /** Ends the running compactions, which deletes their output. RocksDB blocks the executor meanwhile. Thread safe. */
    void abortCompactions(Executor executor) {
        if ((reclaimer.isCompacting() || property("rocksdb.num-running-compactions") > 0)
                && aborting.compareAndSet(false, true)) {
            executor.execute(() -> {
                whileOpen(() -> {
                    db.abortAllCompactions();
                    db.resumeAllCompactions();
                    // RocksDB queues an aborted compaction again only when an option changes, as at the next relieve.
                    setPaused(true);
                });
                aborting.set(false);
            });
        }
    }

    /** Starts the time after which {@link #endStall} acts. Thread safe. */
    void onStopping() {
        var unused = Timeouts.completeAfter(overdue, true, CLOSE_STALL_MS);
    }

    /** Ends a stall that keeps a stopping replica's update or sync from returning, and so from closing. Thread safe. */
    void endStall() {
        if (overdue.isDone() && isStalled()) {
            whileOpen(this::cancel);
        }
    }

    void cancel() {
        db.cancelAllBackgroundWork(false);
    }

    /** For background work, which may overlap any other call. It does nothing once the database is closing. */
    void whileOpen(Work work) {
        if (!inUse.readLock().tryLock()) {
            return;
        }
        try {
            if (!closing) {
                work.run();
            }
        } catch (RocksDBException e) {
            // It was stopped or refused, and is repeated. RocksDB reports a failure to the next write.
        } finally {
            inUse.readLock().unlock();
        }
    }

    /** See {@link RocksDbStores#compactionBytes}. Thread safe. */
    long compactionBytes(Path root, long groupId) {
        boolean own =
                directory.toString().startsWith(root.resolve(groupId + "-").toString());
        return compacts && (own || reclaimer.hasWork())
                ? Reclaimer.spaceFor(diskBytes() + memtables().allBytes())
                : 0;
    }

    /** The failure of a write or an fsync that may have had no caller; null if there is none. */
    @Nullable
    Throwable failure() {
        return null;
    }

    /** Whether a caller has got the error of a failed write, which the close then need not repeat. */
    boolean hasReportedFailure() {
        return false;
    }

    /** The first step of {@link #close}. It must end RocksDB's background work. */
    abstract void finishWrites();

    /** The last step before RocksDB closes. No background work of this class runs meanwhile. */
    abstract void releaseViews();

    /** Frees everything, and then reports a failed write or fsync, which may have had no caller. */
    @Override
    public void close() {
        Throwable earlier = closing ? null : failure();
        if (!closing) {
            closing = true;
            finishWrites();
        }
        inUse.writeLock().lock();
        try (walSequence;
                options) {
            releaseViews();
            db.closeE();
        } catch (RocksDBException e) {
            if (earlier == null && !hasReportedFailure()) { // otherwise RocksDB only says that it has seen an error
                throw Failures.of(directory, e);
            }
        } finally {
            inUse.writeLock().unlock();
        }
        if (earlier != null) {
            throw Failures.earlier(directory, earlier);
        }
    }
}

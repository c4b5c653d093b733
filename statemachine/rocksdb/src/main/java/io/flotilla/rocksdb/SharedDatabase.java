package io.flotilla.rocksdb;

import io.flotilla.model.ReplicaKey;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Range;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The RocksDB of a {@link SharedRocksDb}, with the keys of {@link Catalog}. Thread safe.
 *
 * <p><b>Why it is safe.</b>
 *
 * <ol>
 *   <li>All writes go through one WAL, and a recovery keeps a prefix of them ({@link WalSequence}). So a write is
 *       durable no later than any write that follows it.
 *   <li>A write counts as durable only after a sync that began later has succeeded.
 *   <li>A sync is a write. After a failed write or fsync, RocksDB refuses all writes until it has flushed its memtables
 *       to table files. So no later sync relies on the pages of a failed one.
 *   <li>Each start issues numbers from a new range, and syncs that range before any other write. So no two copies have
 *       the same number.
 * </ol>
 *
 * <p>Each write is handed to the kernel at once, because only then does RocksDB resume by itself after a full disk.
 */
final class SharedDatabase extends OpenDatabase {
    /** The low bits of a number count within one start, and the others count the starts. */
    private static final int NUMBERS_PER_START_BITS = 40;

    private static final long STALL_PAUSE_NS = 2_000_000;

    private static final long OPEN_STALL_NS = 5_000_000_000L;

    /** RocksDB looks for free space every five seconds, and then flushes. */
    private static final long RESUME_NS = 15_000_000_000L;

    private static final long BALLAST_BYTES_PER_TURN = 32 << 20;

    final SharedFiles files;
    final DeadCopies dead = new DeadCopies(this);
    final WriteProbe probe = new WriteProbe(this);

    private record Writes(WriteOptions atOnce, WriteOptions delayed) {
        Writes(boolean sync) {
            this(new WriteOptions().setSync(sync).setNoSlowdown(true), new WriteOptions().setSync(sync));
        }

        void close() {
            atOnce.close();
            delayed.close();
        }
    }

    private final MemtableLimit memory;
    private final MemtableLimit.Share share;
    /** The open snapshots, each with the copy that it reads, or 0. */
    private final ConcurrentHashMap<StoredState, Long> snapshots = new ConcurrentHashMap<>();

    private final StoredState latest;
    private final Writes unsynced = new Writes(false);
    private final Writes synced = new Writes(true);
    /** The replicas that have an open state machine, or are being deleted. */
    private final Set<ReplicaKey> claimed = ConcurrentHashMap.newKeySet();

    private volatile boolean hasFailedWrite;
    /** RocksDB's count of background errors at the last {@link #relieve}. Owned by its thread. */
    private long seenErrors;

    private final AtomicLong numbers = new AtomicLong();
    /** The store, its open replicas and their running lookups. The last one closes the database. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final Object syncLock = new Object();
    // These two change under the sync lock.
    private volatile long begunSyncs;
    private volatile long lastSuccessfulSync;

    private SharedDatabase(RocksDbStores stores, CheckedOptions options, SharedFiles files) throws IOException {
        super(options, files.state(), stores::disk);
        this.files = files;
        this.latest = StoredState.latest(db, snapshots.keySet(0L));
        this.memory = stores.memtableLimit();
        this.share = memory.add(this);
    }

    /** Runs a {@link Repair} first if the store is marked, or meets damage. The caller is the first user. */
    static SharedDatabase open(RocksDbStores stores, SharedFiles files) throws IOException {
        stores.requireDescriptors(files.state());
        if (!files.damage.isMarked()) {
            try {
                return openAsItIs(stores, files);
            } catch (UncheckedIOException e) {
                if (!(e instanceof DamagedStateException) && !files.damage.isMarked()) {
                    throw e;
                }
            }
        }
        new Repair(stores, files).run();
        return openAsItIs(stores, files);
    }

    private static SharedDatabase openAsItIs(RocksDbStores stores, SharedFiles files) throws IOException {
        files.makeRoomToOpen(stores::disk);
        boolean marked = files.damage.isMarked();
        CheckedOptions options = stores.newOptions();
        options.setManualWalFlush(false);
        options.setDisableAutoCompactions(marked || options.disableAutoCompactions());
        SharedDatabase database = new SharedDatabase(stores, options, files);
        try {
            database.setDamaged(marked);
            files.deleteLeftovers();
            database.numbers.set(
                    ((database.progress().index() >>> NUMBERS_PER_START_BITS) + 1) << NUMBERS_PER_START_BITS);
            long deadlineNs = System.nanoTime() + OPEN_STALL_NS;
            database.sync(database.nextSync(), () -> System.nanoTime() - deadlineNs > 0);
            database.findDeadCopies(marked);
            database.watchDisk(Ballast.SYNC_BYTES);
            return database;
        } catch (IOException | RuntimeException | Error e) {
            try (database) {
                throw e;
            }
        }
    }

    /** The open has moved the WAL into a table, so all these copies may be dropped. A repair leaves them out anyway. */
    private void findDeadCopies(boolean marked) {
        try {
            Catalog.list(db, Catalog.DEAD_COPIES).forEach(row -> dead.addDeleted(Catalog.copyOfDeadKey(row.key()), 0));
        } catch (RocksDBException e) {
            if (!marked) {
                throw Failures.of(directory, e);
            }
        }
    }

    /** Adds a user, who must call {@link #release}. */
    void retain() {
        if (users.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
            throw new IllegalStateException(
                    "the RocksDB database in " + directory + " is closed; close it after the host");
        }
    }

    void release() {
        if (users.decrementAndGet() == 0) {
            close();
        }
    }

    /** Keeps a call that has outlived its host from writing beside a later state machine of that replica. */
    void claim(ReplicaKey replica) {
        if (!claimed.add(replica)) {
            throw new IllegalStateException(replica + " is still open in " + directory
                    + "; wait until the call that hangs in its state machine has returned, or restart the process");
        }
    }

    void unclaim(ReplicaKey replica) {
        claimed.remove(replica);
    }

    long newCopy() {
        return numbers.incrementAndGet();
    }

    /** Reads the newest rows. The caller must release it. */
    StoredState retainLatest() {
        latest.tryRetain(); // a view notices if it is closed
        return latest;
    }

    /** For the rows of one copy. The caller must release it. */
    StoredState newSnapshot(long copy) {
        return new StoredState(db, 0, snapshots.keySet(copy));
    }

    boolean hasView(long copy) {
        return snapshots.containsValue(copy);
    }

    Catalog.@Nullable Entry entry(StoredState state, byte[] key) {
        try {
            byte[] value = db.get(state.reads, key);
            return value == null ? null : Catalog.Entry.decode(value);
        } catch (RocksDBException e) {
            throw onCatalogFailure(e);
        }
    }

    Catalog.@Nullable Entry entry(byte[] key) {
        return entry(latest, key);
    }

    /** The keys of the catalog that start with {@code prefix}, with their values. */
    List<ReadView.Entry> list(byte[] prefix) {
        try {
            return Catalog.list(db, prefix);
        } catch (RocksDBException e) {
            throw onCatalogFailure(e);
        }
    }

    /** The approximate size of a copy's rows, in files and in memory. */
    long bytesOf(long copy) {
        KeySpace keys = KeySpace.ofCopy(copy);
        try (Slice from = new Slice(keys.stored(new byte[0]));
                Slice to = new Slice(keys.storedBound(null))) {
            return db.getApproximateSizes(
                            List.of(new Range(from, to)),
                            SizeApproximationFlag.INCLUDE_FILES,
                            SizeApproximationFlag.INCLUDE_MEMTABLES)[0];
        }
    }

    /** Writes atomically, and waits while RocksDB stalls writes. A write that fails is not visible. */
    void write(WriteBatch batch, StopSignal stop) {
        while (!tryWrite(batch)) {
            awaitEndOfStall(stop);
        }
    }

    /** Returns false, and writes nothing, while RocksDB stalls writes. */
    boolean tryWrite(WriteBatch batch) {
        return tryWrite(unsynced, batch);
    }

    /**
     * A stall may never end, so a write does not wait for it in RocksDB. It does wait for a slowdown, because RocksDB
     * counts each refused write against the slower rate.
     */
    private boolean tryWrite(Writes how, WriteBatch batch) {
        return tryWrite(how.atOnce, batch) || (!isStalled() && tryWrite(how.delayed, batch));
    }

    private boolean tryWrite(WriteOptions how, WriteBatch batch) {
        try {
            db.write(how, batch);
            return true;
        } catch (RocksDBException e) {
            if (Failures.hasCode(e, Status.Code.Incomplete)) {
                return false;
            }
            onFailedWrite(e);
            probe.onFailure(e);
            throw Failures.ofSharedWrite(directory, e);
        }
    }

    /** Returns the error with which RocksDB refuses all writes; null if it takes them, or only stalls. */
    @Nullable
    RocksDBException writeNothing() {
        try (WriteBatch nothing = new WriteBatch()) {
            db.write(unsynced.atOnce, nothing);
            return null;
        } catch (RocksDBException e) {
            if (Failures.hasCode(e, Status.Code.Incomplete)) {
                return null;
            }
            onFailedWrite(e);
            return e;
        }
    }

    private void onFailedWrite(RocksDBException cause) {
        hasFailedWrite = true;
        markIfDamaged(cause);
    }

    private void awaitEndOfStall(StopSignal stop) {
        if (stop.isStopped()) {
            String text = "RocksDB in " + directory
                    + " stalls writes until its compactions catch up; check that its disk has room for them";
            // Nothing is lost, so the cause keeps the engine from storing a quarantine.
            throw new UncheckedIOException(
                    new IOException(text, new StorageFullException(text, new IOException(text))));
        }
        LockSupport.parkNanos(STALL_PAUSE_NS);
        memory.addWait(STALL_PAUSE_NS);
    }

    /** The number of the first sync that covers all writes that have returned. */
    long nextSync() {
        return begunSyncs + 1;
    }

    boolean hasSynced(long number) {
        return lastSuccessfulSync >= number;
    }

    /** Returns once the sync with that number, or a later one, has succeeded. Callers that overlap share a sync. */
    void sync(long number, StopSignal stop) {
        while (!hasSynced(number) && !trySync(number)) {
            awaitEndOfStall(stop);
        }
    }

    /** The rising number in the write also lets {@link Verifier} find a table file that the manifest has lost. */
    private boolean trySync(long number) {
        synchronized (syncLock) {
            if (hasSynced(number)) {
                return true;
            }
            long own = nextSync();
            begunSyncs = own;
            try (WriteBatch batch = new WriteBatch()) {
                new LastApplied(numbers.incrementAndGet(), 0).addTo(batch);
                if (!tryWrite(synced, batch)) {
                    return false;
                }
            } catch (RocksDBException e) {
                throw onFailure(e);
            }
            lastSuccessfulSync = own;
            return true;
        }
    }

    /** Deletes a replica from the catalog, durably. Its rows follow in the background. */
    void delete(long groupId, long replicaId, StopSignal stop) {
        ReplicaKey replica = new ReplicaKey(groupId, replicaId);
        claim(replica);
        try {
            deleteEntries(groupId, replicaId, stop);
        } finally {
            unclaim(replica);
        }
    }

    private void deleteEntries(long groupId, long replicaId, StopSignal stop) {
        List<Long> copies = new ArrayList<>();
        try (WriteBatch batch = new WriteBatch()) {
            for (ReadView.Entry row : list(Catalog.prefixOf(groupId, replicaId))) {
                long copy = Catalog.Entry.decode(row.value()).copy();
                batch.delete(row.key());
                Catalog.addDead(batch, copy);
                copies.add(copy);
            }
            despiteFullDisk(endsStall -> write(batch, endsStall), stop);
        } catch (RocksDBException e) {
            throw onFailure(e);
        }
        long sync = nextSync();
        for (long copy : copies) {
            files.damage.forget(copy);
            dead.addDeleted(copy, sync);
        }
        despiteFullDisk(endsStall -> sync(sync, endsStall), stop);
        dead.dropFiles();
    }

    /** If a write fails or stalls for lack of space, releases the ballast, and repeats it until RocksDB has resumed. */
    private void despiteFullDisk(Consumer<StopSignal> write, StopSignal stop) {
        long deadlineNs = System.nanoTime();
        while (true) {
            try {
                write.accept(() -> stop.isStopped() || !disk().hasRoomToResume());
                return;
            } catch (UncheckedIOException e) {
                if (Failures.fullDiskOf(e) == null || stop.isStopped()) {
                    throw e;
                } else if (files.ballast.release()) {
                    deadlineNs = System.nanoTime() + RESUME_NS;
                } else if (System.nanoTime() - deadlineNs >= 0) {
                    throw e;
                }
                LockSupport.parkNanos(STALL_PAUSE_NS);
            }
        }
    }

    /** Translates the error of a read. */
    UncheckedIOException onFailure(RocksDBException cause) {
        markIfDamaged(cause);
        return Failures.ofSharedRead(directory, cause);
    }

    private UncheckedIOException onCatalogFailure(RocksDBException cause) {
        if (Failures.isDamage(cause)) {
            files.damage.onUnreadableCatalog();
        }
        return onFailure(cause);
    }

    /**
     * Stops compactions, because one that meets the damage fails all later writes. Before a rebuild can give up its
     * voter, it then finds out whether the store still takes writes, and can read its catalog.
     */
    private void markIfDamaged(RocksDBException cause) {
        if (Failures.isDamage(cause) && files.damage.mark(String.valueOf(cause.getMessage()))) {
            setDamaged(true);
            db.abortAllCompactions(); // waits for the running ones
            db.resumeAllCompactions();
            probe.run(true);
            try {
                Catalog.list(db, Catalog.REPLICAS);
            } catch (RocksDBException e) {
                onCatalogFailure(e);
            }
        }
    }

    /** See {@link io.flotilla.statemachine.directory.SharedStore#refusal}. */
    @Nullable
    String refusal() {
        String writes = probe.refusal();
        return writes == null && files.damage.isInCatalog() ? files.damage.describe() : writes;
    }

    @Override
    void reclaim() {
        whileOpen(() -> probe.run(db.getLongProperty("rocksdb.background-errors") > 0));
        whileOpen(dead::sweep);
        whileOpen(() -> watchDisk(BALLAST_BYTES_PER_TURN));
        super.reclaim();
    }

    /** Also notices within a second that a compaction has stopped the writes of an idle store. */
    @Override
    void relieve() {
        whileOpen(() -> {
            long before = seenErrors;
            seenErrors = db.getLongProperty("rocksdb.background-errors");
            if (seenErrors > before && disk().hasRoomToResume()) {
                probe.run(true);
            }
        });
        super.relieve();
    }

    private void watchDisk(long ballastBytes) {
        Disk now = disk();
        files.damage.onMeasured(now);
        files.ballast.grow(now, ballastBytes);
    }

    @Override
    boolean hasReportedFailure() {
        return hasFailedWrite;
    }

    @Override
    void finishWrites() {
        share.remove();
        try {
            probe.run(
                    db.getLongProperty("rocksdb.background-errors") > 0); // marks damage that a compaction has just met
        } catch (RocksDBException e) {
            // the next open finds the damage again
        }
        db.cancelAllBackgroundWork(false);
    }

    @Override
    void releaseViews() {
        snapshots.keySet().forEach(StoredState::close);
        unsynced.close();
        synced.close();
    }
}

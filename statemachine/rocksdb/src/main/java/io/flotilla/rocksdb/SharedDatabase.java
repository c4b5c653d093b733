package io.flotilla.rocksdb;

import io.flotilla.model.ReplicaKey;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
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

    private final SharedFiles files;
    private final MemtableLimit memory;
    private final MemtableLimit.Share share;
    private final Set<StoredState> snapshots = ConcurrentHashMap.newKeySet();
    private final StoredState latest;
    private final Writes unsynced = new Writes(false);
    private final Writes synced = new Writes(true);
    /** The replicas that have an open state machine, or are being deleted. */
    private final Set<ReplicaKey> claimed = ConcurrentHashMap.newKeySet();

    private volatile boolean hasFailedWrite;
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
        this.latest = StoredState.latest(db, snapshots);
        this.memory = stores.memtableLimit();
        this.share = memory.add(this);
    }

    /** The caller is the first user. */
    static SharedDatabase open(RocksDbStores stores, SharedFiles files) throws IOException {
        stores.requireDescriptors(files.state());
        CheckedOptions options = stores.newOptions();
        options.setManualWalFlush(false);
        SharedDatabase database = new SharedDatabase(stores, options, files);
        try {
            database.setDamaged(files.damage() != null);
            database.numbers.set(
                    ((database.progress().index() >>> NUMBERS_PER_START_BITS) + 1) << NUMBERS_PER_START_BITS);
            long deadlineNs = System.nanoTime() + OPEN_STALL_NS;
            database.sync(database.nextSync(), () -> System.nanoTime() - deadlineNs > 0);
            database.list(Catalog.DEAD_COPIES).forEach(row -> database.dead.add(Catalog.copyOfDeadKey(row.key())));
            return database;
        } catch (RuntimeException | Error e) {
            try (database) {
                throw e;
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

    /** The caller must release it. */
    StoredState newSnapshot() {
        return new StoredState(db, 0, snapshots);
    }

    Catalog.@Nullable Entry entry(StoredState state, byte[] key) {
        try {
            byte[] value = db.get(state.reads, key);
            return value == null ? null : Catalog.Entry.decode(value);
        } catch (RocksDBException e) {
            throw onFailure(e);
        }
    }

    Catalog.@Nullable Entry entry(byte[] key) {
        return entry(latest, key);
    }

    /** The keys of the catalog that start with {@code prefix}, with their values. */
    List<ReadView.Entry> list(byte[] prefix) {
        List<ReadView.Entry> rows = new ArrayList<>();
        try (Slice end = new Slice(Objects.requireNonNull(ReadView.prefixEnd(prefix)));
                ReadOptions reads = new ReadOptions().setTotalOrderSeek(true).setIterateUpperBound(end);
                RocksIterator cursor = db.newIterator(reads)) {
            for (cursor.seek(prefix); cursor.isValid(); cursor.next()) {
                rows.add(new ReadView.Entry(cursor.key(), cursor.value()));
            }
            cursor.status();
        } catch (RocksDBException e) {
            throw onFailure(e);
        }
        return rows;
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
            hasFailedWrite = true;
            probe.onFailure();
            throw onFailure(e);
        }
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
            write(batch, stop);
        } catch (RocksDBException e) {
            throw onFailure(e);
        }
        copies.forEach(dead::add);
        sync(nextSync(), stop);
    }

    /** Translates an error. Damage marks the whole store, because a compaction that meets it fails all later writes. */
    UncheckedIOException onFailure(RocksDBException cause) {
        UncheckedIOException failure = Failures.of(directory, cause);
        if (failure instanceof DamagedStateException) {
            files.markDamaged(String.valueOf(cause.getMessage()));
            setDamaged(true);
        }
        return failure;
    }

    @Override
    void reclaim() {
        whileOpen(() -> probe.run(db.getLongProperty("rocksdb.background-errors") > 0));
        whileOpen(dead::sweep);
        super.reclaim();
    }

    @Override
    boolean hasReportedFailure() {
        return hasFailedWrite;
    }

    @Override
    void finishWrites() {
        share.remove();
        db.cancelAllBackgroundWork(false);
    }

    @Override
    void releaseViews() {
        snapshots.forEach(StoredState::close);
        unsynced.close();
        synced.close();
    }
}

package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.model.ReplicaKey;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.managed.LookupHold;
import io.flotilla.statemachine.managed.ManagedStorage;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Runs a {@link RocksDbStateMachine} on its replica's rows in a {@link SharedDatabase}. */
class SharedAdapter extends Adapter implements OnDiskStateMachine<SharedAdapter.Capture>, ManagedStorage {
    /** What a replica needs from its store. */
    record Place(RowBudget budget, SharedDatabase database, long groupId, long replicaId) {}

    /** The state for a snapshot. */
    record Capture(SnapshotView view, LastApplied progress, long copy) {}

    private final Place place;
    private final SharedDatabase database;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Set<SnapshotView> hashViews = ConcurrentHashMap.newKeySet();
    private long groupUid;
    private volatile @Nullable SharedRows rows;
    private volatile boolean stopping;
    private volatile boolean claims;

    /** The first sync that covers the applied state. */
    private long coveringSync;
    // The applied index at the last call of durableIndex, and the first sync that covers it.
    private long askedIndex;
    private long askedSync;
    private long durableIndex;

    SharedAdapter(RocksDbStateMachine machine, Place place) {
        super(machine, place.budget);
        this.place = place;
        this.database = place.database;
        database.retain();
    }

    @Override
    public final void setGroupUid(long uid) {
        groupUid = uid;
    }

    final byte[] catalogKey() {
        return Catalog.keyOf(place.groupId, place.replicaId, groupUid);
    }

    @Override
    public final long open(StopSignal stop) {
        if (!claims) {
            database.claim(new ReplicaKey(place.groupId, place.replicaId));
            claims = true;
        }
        Catalog.Entry entry = database.entry(catalogKey());
        use(entry == null ? new Catalog.Entry(database.newCopy(), new LastApplied(0, 0)) : entry);
        return progress().index();
    }

    @Override
    public final @Nullable String knownDamage() {
        return database.files.damage.isUnreadable(rows().copy)
                ? "its rows in " + database.directory + " cannot all be read"
                : null;
    }

    private void use(Catalog.Entry entry) {
        rows = new SharedRows(database, catalogKey(), entry, keysOf(entry.copy()), () -> stopping);
        startAt(entry.progress());
        afterCommit();
        askedIndex = 0;
        durableIndex = 0;
    }

    KeySpace keysOf(long copy) {
        return KeySpace.ofCopy(copy);
    }

    final SharedRows rows() {
        SharedRows open = rows;
        if (open == null || closed.get()) {
            throw new IllegalStateException("the state machine is not open");
        }
        return open;
    }

    @Override
    final BatchView newBatch() {
        return rows().newBatch();
    }

    /** A memtable exceeds its size by its last write, and on a full disk its flush must fit into the ballast. */
    @Override
    final long partBytes() {
        return Math.min(super.partBytes(), database.fullMemtableBytes() / 4);
    }

    @Override
    final void afterCommit() {
        coveringSync = database.nextSync();
    }

    /** An install or a close may let the rows be deleted, so the view counts only if neither came before it. */
    @Override
    final SnapshotView newSnapshot() {
        while (true) {
            SharedRows before = rows();
            SnapshotView view = before.newSnapshot();
            if (before.equals(rows) && !closed.get()) {
                return view;
            }
            view.release();
        }
    }

    @Override
    final StateHash newHash() {
        return database.newHash(newSnapshot(), hashViews);
    }

    @Override
    public final @Nullable Object lookup(Object query) throws Exception {
        database.retain();
        LookupHold hold = LookupHold.enter(database::release);
        try {
            return super.lookup(query);
        } finally {
            hold.leave();
        }
    }

    @Override
    public final ReserveUse reserveUse(ByteBuffer command) {
        try {
            return Objects.requireNonNullElse(super.reserveUse(command), ReserveUse.NONE);
        } catch (Throwable e) { // user code may throw anything, for example for a malformed command
            return ReserveUse.NONE;
        }
    }

    @Override
    public final void sync() throws StorageFullException {
        try {
            database.sync(coveringSync, () -> stopping);
        } catch (UncheckedIOException e) {
            StorageFullException full = Failures.fullDiskOf(e);
            if (full != null) {
                throw full; // the memtables still have all rows
            }
            throw e;
        }
    }

    /** The first replica whose state has waited for a round of the engine syncs, and that sync serves the others. */
    @Override
    public long durableIndex() {
        if (database.hasSynced(coveringSync)) {
            durableIndex = progress().index();
        } else if (askedIndex > 0 && database.hasSynced(askedSync)) {
            durableIndex = askedIndex;
        }
        askedIndex = progress().index();
        askedSync = coveringSync;
        return durableIndex;
    }

    @Override
    public final Capture prepareSnapshot() {
        return new Capture(newSnapshot(), progress(), rows().copy);
    }

    @Override
    public final void saveSnapshot(Capture capture, OutputStream out, StopSignal stop)
            throws IOException, StoppedException {
        try {
            RowStream.write(capture.view, capture.progress, out, stop);
            database.files.damage.forget(capture.copy);
        } finally {
            capture.view.release();
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException, StoppedException {
        long oldCopy = rows().copy;
        try (RowInstall install = new RowInstall(database, stop)) {
            BufferedInputStream state = new BufferedInputStream(in);
            LastApplied progress = RowStream.isNext(state)
                    ? RowStream.read(state, stop, install::add)
                    : CheckpointRows.read(state, database, stop, install::add);
            use(install.finish(catalogKey(), oldCopy, progress));
        } catch (RocksDBException e) {
            throw database.onFailure(e);
        }
        database.files.damage.forget(oldCopy);
        database.dead.add(oldCopy);
        database.sync(coveringSync, stop);
    }

    @Override
    public final void onStopping() {
        stopping = true;
    }

    @Override
    public final boolean isClosed() {
        return closed.get();
    }

    @Override
    public final void abandon() {
        close();
    }

    @Override
    public final void close() {
        if (closed.compareAndSet(false, true)) {
            OpenDatabase.dropHashes(hashViews);
            if (claims) {
                database.unclaim(new ReplicaKey(place.groupId, place.replicaId));
            }
            database.release();
        }
    }
}

package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.directory.RowLoader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Runs a {@link RocksDbStateMachine} on the database in its replica's directory. */
class RocksDbAdapter extends Adapter implements DirectoryStateMachine, RowLoader {
    private final RocksDbStores stores;
    private volatile @Nullable Database database;
    private MemtableLimit.@Nullable Share memory;

    /** The applied index at the last checkpoint. */
    private volatile long checkpointIndex;

    private volatile boolean flushedAfterDamage;

    RocksDbAdapter(RocksDbStateMachine machine, RocksDbStores stores) {
        super(machine, stores.rowBudget());
        this.stores = stores;
    }

    private Database database() {
        return Objects.requireNonNull(database, "the database is not open");
    }

    @Override
    public final long open(Path directory, StopSignal stop) throws IOException {
        stores.requireDescriptors(directory);
        database = new Database(stores.newOptions(), stores.rowBudget(), directory, stores::disk);
        memory = stores.memtableLimit().add(database());
        startAt(database().progress());
        return progress().index();
    }

    @Override
    public final void load(InputStream rows, Path directory, StopSignal stop) throws IOException, StoppedException {
        stores.requireDescriptors(directory);
        try (NewDatabase target = new NewDatabase(stores, directory)) {
            LastApplied progress =
                    RowStream.read(rows, stop, (key, value) -> target.put(KeySpace.WHOLE.stored(key), value));
            target.put(LastApplied.KEY, progress.encode());
            target.finish(stop);
        } catch (RocksDBException e) {
            throw Failures.of(directory, e);
        }
    }

    @Override
    public final void verify(StopSignal stop) throws StoppedException {
        try {
            database().verify(stop);
        } catch (DamagedStateException e) {
            database().setDamaged(true);
            throw e;
        }
    }

    @Override
    public final List<String> warnings() {
        return database().warnings();
    }

    @Override
    public final List<String> problems() {
        Database open = database;
        return open == null ? List.of() : open.reclaimer.problems();
    }

    /** Memtables are not counted, because their WAL already takes that space. */
    @Override
    public final long unflushedBytes() {
        Database open = database;
        return open == null ? 0 : open.unwrittenBytes();
    }

    @Override
    final BatchView newBatch() {
        return database().newBatch();
    }

    @Override
    final SnapshotView newSnapshot() {
        return database().newSnapshot();
    }

    @Override
    final StateHash newHash() {
        return database().newHash();
    }

    @Override
    final void onDamagedLookup() {
        database().setDamaged(true);
    }

    @Override
    public final void sync() throws StorageFullException {
        try {
            database().sync();
        } catch (RowCache.Abandoned e) {
            throw new StorageFullException(
                    String.valueOf(e.getMessage()), e); // nothing is lost, so it is no quarantine
        }
    }

    @Override
    public final long durableIndex() {
        return database().advanceDurableIndex(progress().index());
    }

    @Override
    public final void onStopping() {
        Database open = database;
        if (open != null) {
            open.onStopping();
        }
    }

    @Override
    public final void checkpoint(Path target) throws IOException {
        try {
            database().checkpoint(target);
        } catch (DamagedStateException e) {
            replaceWal();
            throw e;
        }
        checkpointIndex = progress().index();
    }

    @Override
    public final void finishCheckpoint(Path target, StopSignal stop) throws IOException, StoppedException {
        try {
            database().verifyCheckpoint(target, checkpointIndex, stop);
            flushedAfterDamage = false;
            database().setDamaged(false);
        } catch (DamagedStateException e) {
            replaceWal();
            throw e;
        }
    }

    /**
     * Repairs a damaged WAL, whose data is still in memory. It tries only once: if a table is damaged, more flushes
     * would only add files that nothing compacts.
     */
    private void replaceWal() {
        database().setDamaged(true);
        if (!flushedAfterDamage) {
            flushedAfterDamage = true;
            database().flush();
        }
    }

    @Override
    public final void close() {
        Database open = database;
        database = null;
        if (memory != null) {
            memory.remove();
        }
        if (open != null) {
            open.close();
        }
    }
}

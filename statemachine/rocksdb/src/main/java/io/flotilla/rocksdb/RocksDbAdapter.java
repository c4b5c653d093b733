package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.managed.Preparing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs a {@link RocksDbStateMachine} on the database in its replica's directory. */
class RocksDbAdapter implements DirectoryStateMachine, Preparing {
    private final RocksDbStateMachine machine;
    private final RocksDbStores stores;
    private volatile @Nullable Database database;
    private MemtableLimit.@Nullable Share memory;
    private long index;
    private long timeMs;
    /** The applied index at the last checkpoint. */
    private volatile long checkpointIndex;

    private volatile boolean flushedAfterDamage;

    RocksDbAdapter(RocksDbStateMachine machine, RocksDbStores stores) {
        this.machine = machine;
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
        LastApplied progress = database().progress();
        index = progress.index();
        timeMs = progress.timeMs();
        return index;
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
    public final boolean preparesCommands() {
        return Preparing.isUsedBy(machine);
    }

    @Override
    public final ReserveUse reserveUse(ByteBuffer command) {
        return machine.reserveUse(command);
    }

    @Override
    public final void update(CommandBatch batch) throws Exception {
        stores.rowBudget().countBatch(1);
        try {
            boolean more = batch.next();
            do {
                more = updatePart(batch, more);
            } while (more);
        } finally {
            stores.rowBudget().countBatch(-1);
        }
    }

    /**
     * Applies and commits commands until their writes take much heap, because the engine limits a batch only by the
     * size of its commands. Takes and returns whether the batch is at a command that is not applied yet.
     */
    private boolean updatePart(CommandBatch batch, boolean atCommand) {
        BatchView view = database().newBatch();
        try {
            long startBytes = view.changed().heapBytes();
            View.Call<Result, Exception> update = () -> machine.update(batch.command(), view);
            long applied = index;
            boolean more = atCommand;
            while (more
                    && view.changed().heapBytes() - startBytes
                            <= stores.rowBudget().partBytes()) {
                applied = batch.command().index();
                timeMs = batch.command().timeMs();
                batch.result(run(view, update));
                more = batch.next();
            }
            // The batch has moved on, so a failure from here does not count against a command that is stored.
            commit(view, more ? applied : batch.lastIndex());
            return more;
        } finally {
            view.release();
        }
    }

    /**
     * Tells the application's failures, after which the database has only earlier commands, from those of the storage.
     */
    private static Result run(BatchView view, View.Call<Result, Exception> call) {
        try {
            view.setSavepoint();
            return view.guard(call);
        } catch (CommandFailedException | DamagedStateException e) {
            throw e;
        } catch (Throwable e) { // user code may throw anything
            view.requireUsable();
            throw new CommandFailedException("", e);
        }
    }

    private void commit(BatchView view, long lastIndex) {
        view.commit(new LastApplied(lastIndex, timeMs));
        index = lastIndex;
    }

    @Override
    public final @Nullable Object lookup(Object query) throws Exception {
        if (StateHash.QUERY.equals(query)) {
            return database().newHash();
        }
        SnapshotView view = database().newSnapshot();
        try {
            return view.guard(() -> Optional.ofNullable(machine.lookup(query, view)))
                    .orElse(null);
        } catch (DamagedStateException e) {
            database().setDamaged(true);
            throw e;
        } finally {
            view.release();
        }
    }

    /** RocksDB stalls writes while its compactions are behind. */
    @Override
    public final boolean updateMayBlock() {
        return true;
    }

    @Override
    public final boolean lookupMayBlock(Object query) {
        return true;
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
        return database().advanceDurableIndex(index);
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
        checkpointIndex = index;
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

    // The subclasses in OptionalInterfaces expose the following methods.

    public final long lastTimeMs() {
        return timeMs;
    }

    public final boolean startsTimeAutomatically() {
        return timed().startsTimeAutomatically();
    }

    public final long timerGraceMs() {
        return timed().timerGraceMs();
    }

    public final long nextDeadlineMs() {
        SnapshotView view = database().newSnapshot();
        try {
            return view.guard(() -> timed().nextDeadlineMs(view));
        } finally {
            view.release();
        }
    }

    public final void onTimer(Command timer) throws Exception {
        BatchView view = database().newBatch();
        try {
            timeMs = timer.timeMs();
            run(view, () -> {
                timed().onTimer(timer, view);
                return Result.NONE;
            });
            commit(view, timer.index());
        } finally {
            view.release();
        }
    }

    private RocksDbStateMachine.Timed timed() {
        return (RocksDbStateMachine.Timed) machine;
    }

    public final void onLeaderStart(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStart(term);
    }

    public final void onLeaderStop(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStop(term);
    }
}

package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Runs a {@link RocksDbStateMachine} on the database in its replica's directory. */
class RocksDbAdapter implements DirectoryStateMachine {
    private final RocksDbStateMachine machine;
    private final RocksDbStores stores;
    private volatile @Nullable Database database;
    private long timeMs;

    RocksDbAdapter(RocksDbStateMachine machine, RocksDbStores stores) {
        this.machine = machine;
        this.stores = stores;
    }

    private Database database() {
        return Objects.requireNonNull(database, "the database is not open");
    }

    @Override
    public final long open(Path directory, StopSignal stop) throws RocksDBException {
        database = new Database(stores.newOptions(), directory);
        stores.memtableLimit().add(database());
        Database.Progress progress = database().progress();
        timeMs = progress.timeMs();
        return progress.index();
    }

    @Override
    public final void update(CommandBatch batch) throws Exception {
        try (BatchView view = database().newBatch()) {
            while (batch.next()) {
                timeMs = batch.command().timeMs();
                batch.result(machine.update(batch.command(), view));
            }
            commit(view, batch.lastIndex());
        }
    }

    private void commit(BatchView view, long index) throws RocksDBException {
        database().commit(view, new Database.Progress(index, timeMs));
        stores.memtableLimit().enforce(database());
    }

    @Override
    public final @Nullable Object lookup(Object query) throws Exception {
        if (StateHash.QUERY.equals(query)) {
            return database().newHash();
        }
        try (SnapshotView view = database().newSnapshot()) {
            return machine.lookup(query, view);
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
    public final void sync() throws RocksDBException {
        database().sync();
    }

    @Override
    public final void checkpoint(Path target) throws IOException, RocksDBException {
        database().checkpoint(target);
    }

    @Override
    public final void close() throws RocksDBException {
        Database open = database;
        database = null;
        if (open != null) {
            stores.memtableLimit().remove(open);
            open.close();
        }
    }

    // The subclasses in OptionalInterfaces expose the following methods.

    public final long lastTimeMs() {
        return timeMs;
    }

    public final long nextDeadlineMs() {
        try (SnapshotView view = database().newSnapshot()) {
            return ((RocksDbStateMachine.Timed) machine).nextDeadlineMs(view);
        }
    }

    public final void onTimer(Command timer) throws Exception {
        try (BatchView view = database().newBatch()) {
            timeMs = timer.timeMs();
            ((RocksDbStateMachine.Timed) machine).onTimer(timer, view);
            commit(view, timer.index());
        }
    }

    public final void onLeaderStart(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStart(term);
    }

    public final void onLeaderStop(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStop(term);
    }
}

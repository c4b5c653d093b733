package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adapts an {@link OnDiskStateMachine}. Open, update, sync, snapshot preparation and recovery are mutually exclusive.
 * Close waits for these and for a snapshot being saved. Lookups may overlap any call.
 */
public final class ManagedOnDisk<C> extends ManagedBatching<C> {
    private final OnDiskStateMachine<C> machine;

    /** The highest index that the state has had. Guarded by {@link #exclusive}, like the next field. */
    private long highestIndex;

    /** A durable index up to this one may describe a state that a snapshot has replaced. */
    private long replacedIndex;

    public ManagedOnDisk(OnDiskStateMachine<C> machine) {
        this(machine, machine);
    }

    /** @param user the user's object, which may implement the optional interfaces */
    ManagedOnDisk(OnDiskStateMachine<C> machine, Object user) {
        super(user);
        this.machine = machine;
    }

    @Override
    public StateMachineKind kind() {
        return StateMachineKind.ON_DISK;
    }

    @Nullable
    ManagedStorage storage() {
        return machine instanceof ManagedStorage storage ? storage : null;
    }

    @Override
    public long open(StopSignal stop) throws Exception {
        synchronized (exclusive) {
            requireOpen();
            highestIndex = machine.open(stop);
            return highestIndex;
        }
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        synchronized (exclusive) {
            requireOpen();
            highestIndex = Math.max(highestIndex, batch.lastIndex());
            machine.update(batch);
        }
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        requireOpen();
        return machine.lookup(query);
    }

    @Override
    public boolean updateMayBlock() {
        return machine.updateMayBlock();
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        return machine.lookupMayBlock(query);
    }

    @Override
    public void sync() throws Exception {
        synchronized (exclusive) {
            requireOpen();
            machine.sync();
        }
    }

    @Override
    public long durableIndex() {
        synchronized (exclusive) {
            requireOpen();
            long index = machine.durableIndex();
            return index > replacedIndex ? index : Math.min(index, 0);
        }
    }

    @Override
    public Object prepareSnapshot() throws Exception {
        synchronized (exclusive) {
            requireOpen();
            return machine.prepareSnapshot();
        }
    }

    @Override
    void save(C context, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        machine.saveSnapshot(context, out, stop);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        synchronized (exclusive) {
            requireOpen();
            replacedIndex = highestIndex;
            machine.recoverFromSnapshot(in, stop);
        }
    }

    @Override
    AutoCloseable machine() {
        return machine;
    }
}

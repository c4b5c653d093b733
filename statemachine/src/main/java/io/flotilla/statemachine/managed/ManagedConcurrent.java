package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link ConcurrentStateMachine}. Updates, snapshot preparation and recovery are mutually exclusive. Close
 * waits for these and for a snapshot being saved. Lookups may overlap any call.
 */
public final class ManagedConcurrent<C> extends ManagedBatching<C> {
    private final ConcurrentStateMachine<C> machine;

    public ManagedConcurrent(ConcurrentStateMachine<C> machine) {
        super(machine);
        this.machine = machine;
    }

    @Override
    public StateMachineKind kind() {
        return StateMachineKind.CONCURRENT;
    }

    @Override
    public long open(StopSignal stop) {
        return 0;
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        synchronized (exclusive) {
            requireOpen();
            machine.update(batch);
        }
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        requireOpen();
        return machine.lookup(query);
    }

    @Override
    public void sync() {
        // an in-memory state machine has nothing to sync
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
        machine.saveSnapshot(context, out, files, stop);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        synchronized (exclusive) {
            requireOpen();
            machine.recoverFromSnapshot(in, files, stop);
        }
    }

    @Override
    AutoCloseable machine() {
        return machine;
    }
}

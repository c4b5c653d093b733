package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/** Drives a {@link StateMachine}: update, recovery and close exclude everything, lookups and saving share. */
public final class ManagedInMemory implements ManagedStateMachine {
    private final StateMachine machine;
    /** Shared by lookups and saving, exclusive for whatever changes the state. */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    private final CallGate gate;

    public ManagedInMemory(StateMachine machine) {
        this.machine = machine;
        this.gate = new CallGate(machine);
    }

    @Override
    public StateMachineKind kind() {
        return StateMachineKind.IN_MEMORY;
    }

    @Override
    public long open(StopSignal stop) {
        return 0;
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        gate.enter();
        lock.writeLock().lock();
        try {
            while (batch.next()) {
                batch.result(machine.update(batch.command()));
            }
        } finally {
            lock.writeLock().unlock();
            gate.exit();
        }
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        gate.enter();
        lock.readLock().lock();
        try {
            return machine.lookup(query);
        } finally {
            lock.readLock().unlock();
            gate.exit();
        }
    }

    @Override
    public void sync() {
        // nothing of a machine in memory survives by itself
    }

    @Override
    public @Nullable Object prepareSnapshot() {
        return null;
    }

    @Override
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        gate.enter();
        lock.readLock().lock();
        try {
            machine.saveSnapshot(out, files, stop);
        } finally {
            lock.readLock().unlock();
            gate.exit();
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        gate.enter();
        lock.writeLock().lock();
        try {
            machine.recoverFromSnapshot(in, files, stop);
        } finally {
            lock.writeLock().unlock();
            gate.exit();
        }
    }

    @Override
    public void close() throws Exception {
        gate.close();
    }
}

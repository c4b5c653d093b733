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
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Drives a {@link OnDiskStateMachine}: open, update, sync, preparing, recovery and close exclude one another, and close waits
 * for saving to end; lookups and saving are free.
 */
public final class ManagedOnDisk<C> implements ManagedStateMachine {
    private final OnDiskStateMachine<C> machine;
    /** Held by everything that changes or captures the state. */
    private final ReentrantLock exclusive = new ReentrantLock();

    private final CallGate gate;

    public ManagedOnDisk(OnDiskStateMachine<C> machine) {
        this.machine = machine;
        this.gate = new CallGate(machine);
    }

    @Override
    public StateMachineKind kind() {
        return StateMachineKind.ON_DISK;
    }

    @Override
    public long open(StopSignal stop) throws Exception {
        gate.enter();
        exclusive.lock();
        try {
            return machine.open(stop);
        } finally {
            exclusive.unlock();
            gate.exit();
        }
    }

    @Override
    public void update(CommandBatch batch) throws Exception {
        gate.enter();
        exclusive.lock();
        try {
            machine.update(batch);
        } finally {
            exclusive.unlock();
            gate.exit();
        }
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        gate.enter();
        try {
            return machine.lookup(query);
        } finally {
            gate.exit();
        }
    }

    @Override
    public boolean updateMayBlock() {
        if (!gate.tryEnter()) {
            return false;
        }
        try {
            return machine.updateMayBlock();
        } finally {
            gate.exit();
        }
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        if (!gate.tryEnter()) {
            return false;
        }
        try {
            return machine.lookupMayBlock(query);
        } finally {
            gate.exit();
        }
    }

    @Override
    public void sync() throws Exception {
        gate.enter();
        exclusive.lock();
        try {
            machine.sync();
        } finally {
            exclusive.unlock();
            gate.exit();
        }
    }

    @Override
    public Object prepareSnapshot() throws Exception {
        gate.enter();
        exclusive.lock();
        try {
            return machine.prepareSnapshot();
        } finally {
            exclusive.unlock();
            gate.exit();
        }
    }

    @Override
    @SuppressWarnings("unchecked") // the engine hands back what prepareSnapshot returned
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        gate.enter();
        try {
            machine.saveSnapshot((C) Objects.requireNonNull(context, "context"), out, stop);
        } finally {
            gate.exit();
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        gate.enter();
        exclusive.lock();
        try {
            machine.recoverFromSnapshot(in, stop);
        } finally {
            exclusive.unlock();
            gate.exit();
        }
    }

    @Override
    public void close() throws Exception {
        gate.close();
    }
}

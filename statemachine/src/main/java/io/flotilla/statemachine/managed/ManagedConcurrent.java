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
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Drives a {@link ConcurrentStateMachine}: update, preparing, recovery and close exclude one another, and close waits for
 * saving to end; the rest is free.
 */
public final class ManagedConcurrent<C> implements ManagedStateMachine {
    private final ConcurrentStateMachine<C> machine;
    /** Held by everything that changes or captures the state. */
    private final ReentrantLock exclusive = new ReentrantLock();

    private final CallGate gate;

    public ManagedConcurrent(ConcurrentStateMachine<C> machine) {
        this.machine = machine;
        this.gate = new CallGate(machine);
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
    public void sync() {
        // nothing of a machine in memory survives by itself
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
            machine.saveSnapshot((C) Objects.requireNonNull(context, "context"), out, files, stop);
        } finally {
            gate.exit();
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        gate.enter();
        exclusive.lock();
        try {
            machine.recoverFromSnapshot(in, files, stop);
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

package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link StateMachine}. Updates, recovery and close are exclusive; lookups and snapshots may overlap each
 * other.
 */
public final class ManagedInMemory implements ManagedStateMachine {
    private final StateMachine machine;
    private final @Nullable OptionalCalls optional;
    /** Read-locked by lookups and snapshots, and write-locked by calls that change the state. */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    /** Guarded by {@link #lock}. */
    private boolean closed;
    /** Set before the write lock is released, so that no waiting lookup sees a half-applied command. */
    private volatile boolean failed;

    public ManagedInMemory(StateMachine machine) {
        this.machine = machine;
        this.optional = OptionalCalls.of(machine, this::runExclusively);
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
        lock.writeLock().lock();
        try {
            requireOpen();
            while (batch.next()) {
                batch.result(machine.update(batch.command()));
            }
        } catch (Throwable e) {
            failed = true;
            throw e;
        } finally {
            lock.writeLock().unlock();
        }
    }

    @Override
    public @Nullable Object lookup(Object query) throws Exception {
        lock.readLock().lock();
        try {
            requireOpen();
            if (failed) {
                throw new IllegalStateException("the state machine has failed in an update");
            }
            return machine.lookup(query);
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public boolean hasFailed() {
        return failed;
    }

    @Override
    public boolean preparesCommands() {
        return Preparing.isUsedBy(machine);
    }

    @Override
    public @Nullable LeaderAware leaderAware() {
        return machine instanceof LeaderAware ? optional : null;
    }

    @Override
    public @Nullable TimedStateMachine timed() {
        return machine instanceof TimedStateMachine ? optional : null;
    }

    private <E extends Exception> long runExclusively(OptionalCalls.Call<E> call) throws E {
        lock.writeLock().lock();
        try {
            requireOpen();
            return call.run();
        } catch (Throwable e) {
            failed = true;
            throw e;
        } finally {
            lock.writeLock().unlock();
        }
    }

    @Override
    public void sync() {
        // an in-memory state machine has nothing to sync
    }

    @Override
    public @Nullable Object prepareSnapshot() {
        return null;
    }

    @Override
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        lock.readLock().lock();
        try {
            requireOpen();
            machine.saveSnapshot(out, files, stop);
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
        lock.writeLock().lock();
        try {
            requireOpen();
            machine.recoverFromSnapshot(in, files, stop);
        } finally {
            lock.writeLock().unlock();
        }
    }

    @Override
    public void close() throws Exception {
        lock.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
                OptionalCalls.close(optional, machine);
            }
        } finally {
            lock.writeLock().unlock();
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the state machine is closed");
        }
    }
}

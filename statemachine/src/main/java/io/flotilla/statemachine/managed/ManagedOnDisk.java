package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * Adapts an {@link OnDiskStateMachine}. Open, update, sync, snapshot preparation and recovery are mutually exclusive.
 * Close waits for these and for a snapshot being saved. Lookups may overlap any call.
 */
public final class ManagedOnDisk<C> implements ManagedStateMachine {
    private final OnDiskStateMachine<C> machine;
    private final Object user;
    private final @Nullable OptionalCalls optional;
    /** Held by everything that changes or captures the state. */
    private final Object exclusive = new Object();

    /** Read-locked while a snapshot is saved, and write-locked by close. A StampedLock is used for its small size. */
    private final StampedLock saving = new StampedLock();

    private volatile boolean closed;

    /** The highest index that the state has had. Guarded by {@link #exclusive}, like the next field. */
    private long highestIndex;

    /** A durable index up to this one may describe a state that a snapshot has replaced. */
    private long replacedIndex;

    public ManagedOnDisk(OnDiskStateMachine<C> machine) {
        this(machine, machine);
    }

    /** @param user the user's object, which may implement the optional interfaces */
    ManagedOnDisk(OnDiskStateMachine<C> machine, Object user) {
        this.machine = machine;
        this.user = user;
        this.optional = OptionalCalls.of(user, this::runExclusively);
    }

    @Override
    public StateMachineKind kind() {
        return StateMachineKind.ON_DISK;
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
    public @Nullable LeaderAware leaderAware() {
        return user instanceof LeaderAware ? optional : null;
    }

    @Override
    public @Nullable TimedStateMachine timed() {
        return user instanceof TimedStateMachine ? optional : null;
    }

    private <E extends Exception> long runExclusively(OptionalCalls.Call<E> call) throws E {
        synchronized (exclusive) {
            requireOpen();
            return call.run();
        }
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
    @SuppressWarnings({"unchecked", "NullAway"}) // the engine hands back what prepareSnapshot returned
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        long stamp = saving.readLock();
        try {
            requireOpen();
            machine.saveSnapshot((C) context, out, stop);
        } finally {
            saving.unlockRead(stamp);
        }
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
    public void close() throws Exception {
        long stamp = saving.writeLock();
        try {
            synchronized (exclusive) {
                closeOnce();
            }
        } finally {
            saving.unlockWrite(stamp);
        }
    }

    private void closeOnce() throws Exception {
        if (!closed) {
            closed = true;
            OptionalCalls.close(optional, machine);
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the state machine is closed");
        }
    }
}

package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.OutputStream;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * The locking that concurrent and on-disk state machines share. Calls that change or capture the state are mutually
 * exclusive. Close waits for these and for a snapshot being saved. Lookups may overlap any call.
 *
 * @param <C> the type of a prepared snapshot
 */
abstract class ManagedBatching<C> implements ManagedStateMachine {
    /** Held by everything that changes or captures the state. */
    final Object exclusive = new Object();
    /** Read-locked while a snapshot is saved, and write-locked by close. A StampedLock is used for its small size. */
    private final StampedLock saving = new StampedLock();

    private final Object user;
    private final @Nullable OptionalCalls optional;
    private volatile boolean closed;

    /** @param user the user's object, which may implement the optional interfaces */
    ManagedBatching(Object user) {
        this.user = user;
        this.optional = OptionalCalls.of(user, this::runExclusively);
    }

    /** The state machine that {@link #close} closes. */
    abstract AutoCloseable machine();

    /** Writes a prepared snapshot. The state machine stays open until this returns. */
    abstract void save(C context, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception;

    @Override
    public boolean preparesCommands() {
        return Preparing.isUsedBy(user);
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
    @SuppressWarnings({"unchecked", "NullAway"}) // the engine hands back what prepareSnapshot returned
    public void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception {
        long stamp = saving.readLock();
        try {
            requireOpen();
            save((C) context, out, files, stop);
        } finally {
            saving.unlockRead(stamp);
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
            OptionalCalls.close(optional, machine());
        }
    }

    final void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the state machine is closed");
        }
    }
}

package io.flotilla.statemachine.managed;

import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/** Keeps the calls of a state machine from overlapping its close. Entering never blocks. Thread safe. */
final class CallGate {
    private final AutoCloseable machine;

    /** Each call holds the read lock. Closing takes the write lock. */
    private final ReentrantReadWriteLock calls = new ReentrantReadWriteLock();

    /** Set when closing starts. No call is admitted afterwards. */
    private volatile boolean closing;

    /** A thread that asked to close from within a call. It closes the state machine when that call returns. */
    private volatile @Nullable Thread deferredCloser;

    /** Guarded by the write lock. */
    private boolean closed;

    CallGate(AutoCloseable machine) {
        this.machine = machine;
    }

    /** Admits a call, or throws {@link IllegalStateException} if closing has started. Pair it with {@link #exit}. */
    void enter() {
        if (!tryEnter()) {
            throw new IllegalStateException("the state machine is closed");
        }
    }

    /** Like {@link #enter}, but returns false instead of throwing. */
    boolean tryEnter() {
        if (closing || !calls.readLock().tryLock()) {
            return false;
        }
        if (closing) {
            calls.readLock().unlock();
            return false;
        }
        return true;
    }

    /** Ends an admitted call, and completes a close that was requested from within it. */
    void exit() {
        calls.readLock().unlock();
        if (closing && Thread.currentThread().equals(deferredCloser)) {
            try {
                close();
            } catch (Exception e) {
                throw new IllegalStateException("closing the state machine failed: " + e, e);
            }
        }
    }

    /** Implements {@link ManagedStateMachine#close}. */
    void close() throws Exception {
        closing = true;
        if (calls.getReadHoldCount() > 0) {
            deferredCloser = Thread.currentThread();
            return;
        }
        calls.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
                machine.close();
            }
        } finally {
            calls.writeLock().unlock();
        }
    }
}

package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A state machine of any kind, with the locking that its contract requires. One thread at a time calls {@link #update},
 * {@link #sync}, {@link #prepareSnapshot} and {@link #recoverFromSnapshot}. Any thread may call {@link #lookup}.
 */
public interface ManagedStateMachine extends AutoCloseable {
    /** Returns the kind of the underlying state machine. */
    StateMachineKind kind();

    /** Opens the state machine and returns its last applied index, or 0 if it is in memory or new. */
    long open(StopSignal stop) throws Exception;

    /** Applies a batch. Afterwards every command has its result. */
    void update(CommandBatch batch) throws Exception;

    /** Answers a query. Thread safe. */
    @Nullable
    Object lookup(Object query) throws Exception;

    /**
     * Whether a call that excludes lookups has thrown, so that {@link #lookup} refuses all queries. Thread safe; does
     * not block.
     */
    default boolean hasFailed() {
        return false;
    }

    /** Whether {@link #update} might block now. Does not block. */
    default boolean updateMayBlock() {
        return false;
    }

    /** Whether {@link #lookup} of {@code query} might block now. Thread safe; does not block. */
    default boolean lookupMayBlock(Object query) {
        return false;
    }

    /**
     * The state machine's leader callbacks, with the locking of {@link #update}; null if it has none. {@link #close}
     * ends a leadership that is still running.
     */
    default @Nullable LeaderAware leaderAware() {
        return null;
    }

    /** The state machine's timers, with the locking of {@link #update}; null if it does not use group time. */
    default @Nullable TimedStateMachine timed() {
        return null;
    }

    /** See {@link Preparing}. Thread safe. */
    default boolean preparesCommands() {
        return false;
    }

    /** Makes applied commands durable. Does nothing for an in-memory state machine. */
    void sync() throws Exception;

    /**
     * The last command that is durable without a sync; negative if the state machine reports none. Threading as for
     * {@link #sync}.
     */
    default long durableIndex() {
        return -1;
    }

    /** Captures a point-in-time view for {@link #saveSnapshot}; null if this kind of state machine needs none. */
    @Nullable
    Object prepareSnapshot() throws Exception;

    /** Writes the state; {@code context} is what {@link #prepareSnapshot} returned. */
    void saveSnapshot(@Nullable Object context, OutputStream out, SnapshotFiles files, StopSignal stop)
            throws Exception;

    /** Replaces the state. */
    void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception;

    /**
     * Closes the state machine; later calls throw {@link IllegalStateException}. Waits for a running
     * {@link #saveSnapshot}, so stop that call through its {@link StopSignal} first. Idempotent.
     */
    @Override
    void close() throws Exception;
}

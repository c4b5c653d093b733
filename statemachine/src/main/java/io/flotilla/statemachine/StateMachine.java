package io.flotilla.statemachine;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory state machine that needs no locking of its own.
 *
 * <p>{@link #update}, {@link #recoverFromSnapshot} and {@link #close} run exclusively. Calls of {@link #lookup} and
 * {@link #saveSnapshot} may overlap each other.
 *
 * <p>Each instance starts empty and is rebuilt from the latest snapshot and the log. {@code update} must be
 * deterministic: do not use clocks, randomness or hash map iteration order.
 *
 * <p>The engine takes snapshots on request and as the group's settings specify. It then compacts the log, keeping a
 * tail for lagging members.
 *
 * <p>An exception from {@code update} quarantines this replica until its next start. One from {@code saveSnapshot}
 * fails only that snapshot, and one from {@code recoverFromSnapshot} only that attempt to start. Other groups are
 * unaffected. Modelled on dragonboat's {@code IStateMachine}.
 */
public interface StateMachine extends AutoCloseable {
    /** Applies one committed command. Do not retain {@code command} or its buffer. */
    Result update(Command command) throws Exception;

    /**
     * Answers a query without changing the state. An exception fails only this read.
     * {@link StopSignal#ofLookup} tells a long lookup when nobody waits for it.
     *
     * <p>The lookups of a group take turns with its commands, about 20 ms at a time.
     */
    @Nullable
    Object lookup(Object query) throws Exception;

    /**
     * Writes the whole state, without changing it. Blocks updates, but not lookups. Whatever it throws fails only this
     * snapshot, which the host's health reports and the engine retries.
     *
     * @throws StoppedException if {@code stop} was signalled
     * @throws SnapshotAbortedException to abandon this snapshot
     * @throws StorageFullException if the disk is full
     */
    void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception;

    /** Replaces the whole state with a snapshot written by {@link #saveSnapshot}. */
    void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception;

    /** Releases resources. Called once, after all other calls have returned. */
    @Override
    default void close() throws Exception {}
}

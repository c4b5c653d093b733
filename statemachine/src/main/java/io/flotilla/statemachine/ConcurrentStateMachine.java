package io.flotilla.statemachine;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory state machine that serves reads and writes snapshots concurrently with updates.
 *
 * <p>{@link #update}, {@link #prepareSnapshot} and {@link #recoverFromSnapshot} run one at a time.
 * {@link #saveSnapshot} may overlap updates. {@link #lookup} may overlap any call, including {@link #close}.
 *
 * <p>The rules for determinism, exceptions, restarts and log compaction are those of {@link StateMachine}. Modelled on
 * dragonboat's {@code IConcurrentStateMachine}.
 *
 * @param <C> the point-in-time view returned by {@link #prepareSnapshot}
 */
public interface ConcurrentStateMachine<C> extends AutoCloseable {
    /** Applies committed commands in order, giving each its result. */
    void update(CommandBatch batch) throws Exception;

    /**
     * Answers a query; thread safe.
     * {@link StopSignal#ofLookup} tells a long lookup when nobody waits for it.
     */
    @Nullable
    Object lookup(Object query) throws Exception;

    /**
     * Captures a point-in-time view of the state. Blocks updates, so it should be fast. An exception fails only this
     * snapshot.
     */
    C prepareSnapshot() throws Exception;

    /**
     * Writes the state captured in {@code context}, concurrently with updates. Free the view in a {@code finally}
     * block: this call follows every {@link #prepareSnapshot}, even if the snapshot was abandoned. Then {@code stop} is
     * raised and {@code out} fails. Whatever it throws fails only this snapshot.
     */
    void saveSnapshot(C context, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception;

    /** Replaces the whole state with a snapshot written by {@link #saveSnapshot}. */
    void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception;

    /** Releases resources. Called once, after all calls other than lookups have returned. */
    @Override
    default void close() throws Exception {}
}

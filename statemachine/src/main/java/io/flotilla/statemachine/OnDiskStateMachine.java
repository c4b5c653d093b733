package io.flotilla.statemachine;

import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that persists its own state, together with the index of the last applied command.
 *
 * <p><b>Durability.</b> Store the applied index <em>atomically</em> with the changes of {@link #update}. Neither needs
 * to be durable until {@link #sync}, but after a crash the state must reflect a prefix of the commands. The engine
 * replays the rest: it compacts only entries applied before the last successful {@code sync}, or covered by
 * {@link #durableIndex}.
 *
 * <p><b>Threading.</b> {@link #open} is called first. {@code update}, {@code sync}, {@link #prepareSnapshot} and
 * {@link #recoverFromSnapshot} run one at a time. {@link #saveSnapshot} may overlap updates. {@link #lookup} may
 * overlap any call, including {@link #close}.
 *
 * <p><b>Errors.</b> An exception from {@code open}, {@code update} or {@code sync} quarantines this replica, except for
 * a {@link StorageFullException} from {@code sync}. Other groups are unaffected.
 *
 * <p>The engine takes a snapshot when a member needs compacted entries, and on request ({@code NodeHost.snapshot}).
 * Modelled on dragonboat's {@code IOnDiskStateMachine}.
 *
 * @param <C> the point-in-time view returned by {@link #prepareSnapshot}
 */
public interface OnDiskStateMachine<C> extends AutoCloseable {
    /**
     * Opens the stored state.
     *
     * @return the index of the last applied command, or 0 if there is none; commands up to it are not applied again
     * @throws StoppedException if {@code stop} was signalled
     */
    long open(StopSignal stop) throws Exception;

    /** Applies committed commands in order, giving each its result. Need not be durable when it returns. */
    void update(CommandBatch batch) throws Exception;

    /**
     * Answers a query. Must be thread safe, and must throw if it runs during or after {@link #close}.
     * {@link StopSignal#ofLookup} tells a long lookup when nobody waits for it.
     */
    @Nullable
    Object lookup(Object query) throws Exception;

    /**
     * Returns whether {@link #update} might block now, for example on a full disk. With
     * {@code EngineConfig.applyWithStep}, the engine asks before each batch and, if the answer is true, runs the batch
     * on an apply thread instead of the Raft thread. Must not block.
     */
    default boolean updateMayBlock() {
        return false;
    }

    /** Like {@link #updateMayBlock}, for a lookup of {@code query}, for example one that has to read from disk. */
    default boolean lookupMayBlock(Object query) {
        return false;
    }

    /**
     * Makes all applied commands durable. This includes the state found by {@link #open}, which a killed process may
     * have left only in the page cache.
     *
     * @throws StorageFullException if the disk is full and no state was lost; the engine retries later
     */
    void sync() throws Exception;

    /**
     * Reports the index of the last command that would survive a power failure now: 0 if none is known to, or -1 (the
     * default) if this state machine does not report one. Implement it if many groups share a database, so that one
     * flush serves them all. The engine then calls {@link #sync} only for commands that no flush has covered for a
     * whole round of syncs, which takes from 5 s to about a minute.
     *
     * <p>Called in place of {@code sync}, with the same threading, so updates wait while it blocks. Any thread may
     * advance the value, for example in a volatile field. Read the applied index <em>before</em> a flush begins, and
     * report it once the flush has succeeded. The state that {@link #open} found counts only after a flush. A value
     * from before {@link #recoverFromSnapshot} is ignored. An exception quarantines the replica.
     */
    default long durableIndex() {
        return -1;
    }

    /**
     * Captures a point-in-time view of the state. Blocks updates, so it should be fast. It may sync, so an exception
     * other than {@link StorageFullException} and {@link SnapshotAbortedException} quarantines the replica.
     */
    C prepareSnapshot() throws Exception;

    /**
     * Streams the state that {@code context} captured, for a lagging member or a backup. Free the view in a
     * {@code finally} block: this call follows every {@link #prepareSnapshot}, even if the snapshot was abandoned. Then
     * {@code stop} is raised and {@code out} fails. Whatever it throws fails only this snapshot.
     */
    void saveSnapshot(C context, OutputStream out, StopSignal stop) throws Exception;

    /** Replaces the whole state, including the applied index, with a snapshot. The result must be durable on return. */
    void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception;

    /** Releases resources. Called once, after all calls other than lookups have returned. */
    @Override
    default void close() throws Exception {}
}

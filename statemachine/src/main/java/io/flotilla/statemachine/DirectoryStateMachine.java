package io.flotilla.statemachine;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that keeps its state, and the index of its last command, in a directory. The library creates,
 * transfers, replaces and deletes that directory, so there is no method to restore a snapshot. Its kind is
 * {@link StateMachineKind#ON_DISK}. Create its factory with {@link StateMachineFactory#inDirectory}.
 *
 * <p><b>Durability.</b> Store the applied index <em>atomically</em> with the changes of {@link #update}. Neither needs
 * to be durable until {@link #sync}, but after a crash the state must reflect a prefix of the commands.
 *
 * <p><b>Threading.</b> {@link #open} is called first, and once: a replica that installs a snapshot closes its state
 * machine and makes a new one. {@code update}, {@code sync} and {@link #checkpoint} run one at a time, on changing
 * threads. {@link #finishCheckpoint} may overlap updates. {@link #lookup} may overlap other lookups and any call except
 * {@code open} and {@link #close}.
 *
 * <p><b>Errors.</b> An exception from {@code update} or {@code sync} quarantines this replica, except for a
 * {@link StorageFullException} from {@code sync}. One from {@code open} fails the start, and one from a checkpoint
 * fails only that snapshot.
 *
 * <p>If a full disk has made this instance unusable, throw an exception whose <em>cause</em> is a {@code
 * StorageFullException}. The quarantine then ends by itself: once the disk has room, a new instance opens the
 * directory. Its {@code open} must not rely on the pages of a failed sync.
 */
public interface DirectoryStateMachine extends AutoCloseable {
    /**
     * Opens the state in {@code directory}. The directory exists, and is empty for a new replica. It may also be a
     * checkpoint of any replica, so store no absolute paths and no replica ids in it.
     *
     * @return the index of the last applied command, or 0 if there is none; commands up to it are not applied again
     * @throws StoppedException if {@code stop} was signalled
     */
    long open(Path directory, StopSignal stop) throws Exception;

    /**
     * Reads the whole state, and checks it for damage. It directly follows {@link #open}, and only if the state has
     * just come from an import or from another host. Check {@code stop} every few seconds.
     *
     * <p>A received directory that is damaged is fetched again. The replica starts as damaged only after the fourth in
     * a row.
     *
     * @throws DamagedStateException to mark the replica as damaged; it still starts. Other exceptions fail the start
     * @throws StoppedException if {@code stop} was signalled
     */
    default void verify(StopSignal stop) throws Exception {}

    /**
     * Problems that {@link #open} has found and tolerated, such as an unsafe setting, each with its remedy. The host's
     * health lists them while this instance runs. Called once, after {@code open}.
     */
    default List<String> warnings() {
        return List.of();
    }

    /**
     * Problems that come and go, such as background work that waits for disk space, each with its remedy. The host's
     * health lists them. Any thread may call it at any time, also before {@code open} and after {@code close}, and it
     * must not block.
     */
    default List<String> problems() {
        return List.of();
    }

    /**
     * The bytes of applied commands that are still only in memory, and will take disk space. They count against the
     * disk's free space. Threading as for {@link #problems}; it is called up to ten times a second.
     */
    default long unflushedBytes() {
        return 0;
    }

    /**
     * How much of the disk's reserve a command may use. The leader asks only while it refuses ordinary commands. Answer
     * from the bytes alone: it may be called on any thread at any time, and must not block. An exception counts as
     * {@link ReserveUse#NONE}.
     *
     * @param command read only, and valid during the call
     */
    default ReserveUse reserveUse(ByteBuffer command) {
        return ReserveUse.NONE;
    }

    /** Applies committed commands in order, giving each its result. Need not be durable when it returns. */
    void update(CommandBatch batch) throws Exception;

    /**
     * Answers a query. Must be thread safe. An exception fails only this read.
     * {@link StopSignal#ofLookup} tells a long lookup when nobody waits for it.
     */
    @Nullable
    Object lookup(Object query) throws Exception;

    /** See {@link OnDiskStateMachine#updateMayBlock}. */
    default boolean updateMayBlock() {
        return false;
    }

    /** See {@link OnDiskStateMachine#lookupMayBlock}. */
    default boolean lookupMayBlock(Object query) {
        return false;
    }

    /** See {@link OnDiskStateMachine#sync}. It is also called just before each {@link #checkpoint}. */
    void sync() throws Exception;

    /** See {@link OnDiskStateMachine#durableIndex}. */
    default long durableIndex() {
        return -1;
    }

    /**
     * Creates the directory {@code target} with the current state, so that {@link #open} could open it. Updates wait
     * meanwhile, so it should be fast. Hard-link only files that never change. To copy files that do, fix a view of the
     * state here, and copy it in {@link #finishCheckpoint}.
     *
     * <p>The checkpoint may hold regular files and directories, and need not be durable. The library deletes it.
     *
     * @param target does not exist yet; it is on the same file system as the state
     */
    void checkpoint(Path target) throws Exception;

    /**
     * Completes a checkpoint while updates continue, and frees its view. It follows every {@link #checkpoint} that has
     * returned normally, and comes before the next. If the snapshot was abandoned, {@code stop} is already raised.
     * Check it every few seconds: each check counts as progress, and after 30 s without any, another replica is asked
     * for the snapshot.
     *
     * @throws DamagedStateException if the checkpoint is damaged. Verify it here, so that damage does not spread
     * @throws StoppedException if {@code stop} was signalled
     */
    default void finishCheckpoint(Path target, StopSignal stop) throws Exception {}

    /**
     * The replica is stopping, and {@link #close} follows once the running calls have returned. End any wait in them
     * that has no deadline, such as one for disk space. Some updates may still follow. Threading as for
     * {@link #problems}; it may be called more than once, and an exception is ignored.
     */
    default void onStopping() {}

    /**
     * Releases resources. Called once, after all other calls have returned, and also if {@link #open} failed or never
     * ran.
     */
    @Override
    default void close() throws Exception {}
}

package io.flotilla.spi;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A log store partition: the durable logs of many groups, which share each fsync.
 *
 * <p>Threading: only the store's log writer calls {@link #save}. Log readers call {@link #read} concurrently with it.
 * {@link #recovered} and {@link #records} are called before the first save. All methods may block. Input buffers are
 * not retained after a call returns, and returned blocks belong to the caller.
 *
 * <p>Implementations must pass {@code LogDbContract} from raft-core's test-jar.
 */
public interface LogDb extends AutoCloseable {
    /**
     * Returns the name and version of the storage format. The directory records it, so that other formats are rejected.
     */
    String layout();

    /**
     * Returns the state of every stored replica at open time, ordered by group and replica. All of it must be durable:
     * unsynced writes of an earlier process are synced before they are returned.
     */
    List<RecoveredLog> recovered();

    /** Returns the metadata records at open time, by key. */
    SortedMap<String, byte[]> records();

    /**
     * Tells the store that {@link #recovered} and {@link #records} will not be called again, so that it can free their
     * results and throw {@link IllegalStateException} from them. A host calls it once, at the end of opening. The
     * default does nothing.
     */
    default void releaseRecovered() {}

    /**
     * Writes the batch atomically and durably. After a normal return, the whole batch survives a crash. After an
     * exception, either nothing was written or the store is fenced.
     *
     * @throws StoreFullException if there is no space; the store is unchanged, so free space and retry
     * @throws LogDbException if the store is fenced: its state on disk is unknown, and it rejects all later calls
     */
    void save(WriteBatch batch) throws LogDbException;

    /**
     * Reads entries {@code [low, high)} as consecutive stored blocks. The first block contains {@code low} and may
     * start before it; the last may end after {@code high}. Returns at least one block, and more while they fit in
     * {@code maxBytes}.
     *
     * @return the blocks; empty if {@code low} is not in the log
     * @throws LogDbException with {@link LogDbException.Reason#CORRUPT}, giving the group, index and expected value
     */
    List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException;

    /**
     * Reloads one replica, as {@link #recovered} and {@link #records} would return it if the store were opened now, so
     * that a failed replica can restart. Called from any thread, concurrently with saves of other replicas but not of
     * this one.
     *
     * @param recordKeys the keys of the metadata records to return
     * @return null if the store does not support this (the default); the replica can then restart only after its host
     *     is reopened
     * @throws LogDbException if the store is fenced or closed, or a record is {@link LogDbException.Reason#CORRUPT}
     */
    default @Nullable StoredReplica recover(ReplicaKey key, List<String> recordKeys) throws LogDbException {
        return null;
    }

    /** Returns statistics for status and metrics. Thread safe. */
    StoreInfo info();

    /**
     * Returns the size of a replica's stored blocks that end at or before {@code lastIndex}. Called from any thread
     * when the replica starts, concurrently with saves of other replicas.
     *
     * @return null if the size is unknown (the default); the host then estimates it from the number of entries
     */
    default @Nullable LogSize sizeOf(ReplicaKey key, long lastIndex) {
        return null;
    }

    /**
     * Returns recent figures for the log budget. Thread safe. Step workers call it, so it must neither block nor throw.
     */
    default StoreCapacity capacity() {
        return StoreCapacity.UNKNOWN;
    }

    /** Closes the store. Saved data is kept. */
    @Override
    void close() throws LogDbException;
}

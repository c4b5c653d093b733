package io.flotilla.rocksdb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The view of an update. Its reads see all earlier writes, also those of the same command. The writes of a
 * command become visible to lookups together, with the applied index. The arrays are copied.
 */
public interface WriteView extends ReadView {
    /** Sets the value of a key. */
    void put(byte[] key, byte[] value);

    /** Removes a key, if it exists. */
    void delete(byte[] key);

    /**
     * Removes the first keys in {@code [from, to)}. Each takes time and memory, so spread a large range over several
     * commands.
     *
     * @param to null for no upper bound
     * @param limit the most keys to remove, at least 0
     * @return the number of removed keys; if it is below {@code limit}, the range is now empty
     * @throws IllegalArgumentException if {@code limit} is negative
     */
    default int deleteRange(byte[] from, byte @Nullable [] to, int limit) {
        List<Entry> entries = scan(from, to, limit);
        entries.forEach(entry -> delete(entry.key()));
        return entries.size();
    }

    /**
     * Asks for a compaction of {@code [from, to)} in the background, after this batch. It changes no key, and a restart
     * may forget it. Deletes that free most of a file need no such call.
     *
     * @param to null for no upper bound
     */
    default void reclaim(byte[] from, byte @Nullable [] to) {}

    /**
     * Sets the point to which {@link #rollbackToSavepoint} returns. There is one savepoint. Each command and each timer
     * call starts with it before its first write.
     *
     * @throws UnsupportedOperationException if this view cannot undo writes
     */
    default void setSavepoint() {
        throw new UnsupportedOperationException(getClass().getName() + " cannot undo writes");
    }

    /**
     * Undoes the puts and deletes since the savepoint, which stays in place. Earlier commands keep their writes.
     *
     * @throws UnsupportedOperationException if this view cannot undo writes
     * @throws java.io.UncheckedIOException if the storage has failed in this view, even if the caller has caught that
     */
    default void rollbackToSavepoint() {
        throw new UnsupportedOperationException(getClass().getName() + " cannot undo writes");
    }
}

package io.flotilla.logdb.wal;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import org.jspecify.annotations.Nullable;

/**
 * Changes that are durable in the WAL but not yet in the backing store.
 *
 * @param older the changes being checkpointed; null if there are none
 * @param newer the changes since that checkpoint began
 */
record PendingChanges(@Nullable Changes older, Changes newer) {
    boolean isEmpty() {
        return older == null && newer.isEmpty();
    }

    /** An estimate of the bytes that the backing store will write for these changes. */
    long estimatedWriteBytes() {
        return newer.estimatedWriteBytes() + (older == null ? 0 : older.estimatedWriteBytes());
    }

    /**
     * Applies all changes in order to a transaction of the backing store.
     *
     * @param scratch a buffer for keys, in memory that the store accepts
     */
    void applyTo(OrderedStore.Write txn, ByteView scratch) throws LogDbException {
        if (older != null) {
            older.applyTo(txn, scratch);
        }
        newer.applyTo(txn, scratch);
    }

    /** The newest changes that touch the key; null if its value is in the backing store. */
    @Nullable
    Changes newestChangesFor(byte[] key) {
        if (newer.touches(key)) {
            return newer;
        }
        return older != null && older.touches(key) ? older : null;
    }
}

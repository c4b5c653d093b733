package io.flotilla.logdb.wal;

import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import org.agrona.MutableDirectBuffer;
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

    /** About as many bytes as the store behind will write for it. */
    long cost() {
        return newer.cost() + (older == null ? 0 : older.cost());
    }

    /**
     * Makes all of it in a transaction of the store behind, in order.
     *
     * @param scratch for keys, in memory that the store can take them from
     */
    void applyTo(OrderedStore.Write txn, MutableDirectBuffer scratch) throws LogDbException {
        if (older != null) {
            older.applyTo(txn, scratch);
        }
        newer.applyTo(txn, scratch);
    }

    /** The changes that say what has become of the key; null if that is for the store behind to say. */
    @Nullable
    Changes lastToTouch(byte[] key) {
        if (newer.touches(key)) {
            return newer;
        }
        return older != null && older.touches(key) ? older : null;
    }
}

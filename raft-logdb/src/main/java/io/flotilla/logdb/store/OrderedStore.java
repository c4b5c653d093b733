package io.flotilla.logdb.store;

import io.flotilla.spi.LogDbException;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A transactional map from byte keys, in unsigned order, to byte values. Implemented over LMDB and in the simulator.
 *
 * <p>There is one write transaction at a time. Any thread may run short read transactions concurrently. All methods may
 * block.
 */
public interface OrderedStore extends AutoCloseable {
    /** Space reserved for transactions that free space on a full disk. */
    long RESERVE_BYTES = 2 << 20;

    /** Sees a key with its value; both are valid until it returns. */
    interface Visitor {
        /** @return false to end the scan */
        boolean visit(DirectBuffer key, DirectBuffer value) throws LogDbException;
    }

    /** A view of the state that was committed when it began. */
    interface Read extends AutoCloseable {
        /** The value of {@code key}, valid until the next call or the end; null if there is none. */
        @Nullable
        DirectBuffer get(DirectBuffer key, int keyLength) throws LogDbException;

        /** Hints that a range of the value that {@link #get} has just returned is about to be read. */
        default void prefetch(DirectBuffer value, int offset, int length) {}

        /** Visits all keys at or after {@code from}, in order. */
        void scan(DirectBuffer from, int keyLength, Visitor visitor) throws LogDbException;

        @Override
        void close();
    }

    /** Changes that become durable together in {@link #commit}, or not at all. Closing without it takes them back. */
    interface Write extends Read {
        /** Room for a new or replaced value, to be filled before the next call. */
        MutableDirectBuffer put(DirectBuffer key, int keyLength, int length) throws LogDbException;

        /** As {@link #put} for a key beyond every key that is there. */
        MutableDirectBuffer append(DirectBuffer key, int keyLength, int length) throws LogDbException;

        /** Removes a key, if it is there. */
        void delete(DirectBuffer key, int keyLength) throws LogDbException;

        /** Returns when everything is durable. The transaction is over, however this ends. */
        void commit() throws LogDbException;
    }

    /** What messages call the place of the data. */
    String name();

    /** Begins a view. */
    Read beginRead() throws LogDbException;

    /**
     * Begins changes.
     *
     * @param bytes about as much as will be put
     * @param makesSpace true if nothing but space for others comes of it: such a transaction may use the reserve of a full disk
     * @throws io.flotilla.spi.StoreFullException here or from any method of the transaction: nothing was changed
     * @throws LogDbException with FENCED, here or from any method: the state on disk is unknown
     */
    Write beginWrite(long bytes, boolean makesSpace) throws LogDbException;

    /**
     * Sees to it that transactions which make space find room for so many bytes in all later on, whatever becomes of the disk. By the thread that writes.
     *
     * @param grows true to take more of the disk for it at any price
     * @return false if there is too little room
     */
    boolean reserve(long bytes, boolean grows) throws LogDbException;

    /** Tells the commit files in front of this store from all others, for the header that the transaction in preparation writes; 0 if there are none. */
    default long commitFileId() {
        return 0;
    }

    /** Flushes that the store needed for so many commits: two each, of the data and of what makes them count. Any thread. */
    default long flushes(long commits) {
        return 2 * commits;
    }

    /** Bytes that a value takes on the disk with all that belongs to it alone. */
    int room(int keyLength, int valueLength);

    /** Bytes that the store takes on the disk. */
    long fileBytes();

    /** Ends all use; waits for views to end. */
    @Override
    void close();
}

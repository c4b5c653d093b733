package io.flotilla.rocksdb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of one group at one moment. Keys are ordered by their unsigned bytes, and may be empty. A view is
 * valid only during the call that received it, on that call's thread; otherwise its methods throw
 * {@link IllegalStateException}. They throw {@link java.io.UncheckedIOException} if RocksDB fails.
 */
public interface ReadView {
    /** A key and its value. The caller owns both arrays. */
    @SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
    record Entry(byte[] key, byte[] value) {}

    /** Returns a copy of the key's value; null if the key does not exist. */
    byte @Nullable [] get(byte[] key);

    /**
     * Returns the first entries in {@code [from, to)}, in ascending order.
     *
     * @param to null for no upper bound
     * @param limit the most entries to return, at least 0; they are all held in memory
     */
    List<Entry> scan(byte[] from, byte @Nullable [] to, int limit);
}

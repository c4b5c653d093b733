package io.flotilla.rocksdb;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values of one group at one moment. Keys are ordered by their unsigned bytes, and may be empty. A view is
 * valid only during the call that received it, on that call's thread; otherwise its methods throw
 * {@link IllegalStateException}. They throw {@link java.io.UncheckedIOException} if RocksDB fails, and its subclass
 * {@link io.flotilla.statemachine.DamagedStateException} if the data is damaged. Such a failure also fails every later
 * use of the view, and the update, timer or lookup that received it, even if that catches the exception.
 */
public interface ReadView {
    /** A key and its value. The caller owns both arrays. */
    @SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
    record Entry(byte[] key, byte[] value) {}

    /** Receives the entries of a scan, on the scan's thread. */
    @FunctionalInterface
    interface Visitor {
        /**
         * Returns true to continue, or false to end the scan. It owns both arrays. An exception reaches the scan's
         * caller.
         */
        boolean visit(byte[] key, byte[] value);
    }

    /** Returns a copy of the key's value; null if the key does not exist. */
    byte @Nullable [] get(byte[] key);

    /**
     * Returns the first entries in {@code [from, to)}, in ascending order.
     *
     * @param to null for no upper bound
     * @param limit the most entries to return, at least 0; they are all held in memory
     */
    List<Entry> scan(byte[] from, byte @Nullable [] to, int limit);

    /**
     * Visits the entries in {@code [from, to)} in ascending order, and holds only one in memory. The visitor may use
     * this view, also to write. Each step goes to the next key that exists at that moment.
     *
     * @param to null for no upper bound; the range is empty unless it is above {@code from}
     */
    default void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        for (List<Entry> next = scan(from, to, 1); !next.isEmpty(); ) {
            Entry entry = next.get(0);
            byte[] rest = Keys.after(entry.key());
            next = visitor.visit(entry.key(), entry.value()) ? scan(rest, to, 1) : List.of();
        }
    }

    /** As {@link #scan(byte[], byte[], Visitor)}, for the keys that start with {@code prefix}. */
    default void scanPrefix(byte[] prefix, Visitor visitor) {
        scan(prefix, prefixEnd(prefix), visitor);
    }

    /**
     * As {@link #scan(byte[], byte[], Visitor)}, in descending order: it starts at the last key below {@code to}. The
     * module's views stream the entries. The default, which suits a test double, lists the range for each step.
     */
    default void scanBackward(byte[] from, byte @Nullable [] to, Visitor visitor) {
        for (List<Entry> rest = scan(from, to, Integer.MAX_VALUE); !rest.isEmpty(); ) {
            Entry last = rest.get(rest.size() - 1);
            rest = visitor.visit(last.key().clone(), last.value())
                    ? scan(from, last.key(), Integer.MAX_VALUE)
                    : List.of();
        }
    }

    /**
     * Returns the upper bound for the keys that start with {@code prefix}, as a new array. It is null if the prefix is
     * empty or has only bytes {@code 0xff}, because no key is then above them all.
     */
    static byte @Nullable [] prefixEnd(byte[] prefix) {
        for (int last = prefix.length - 1; last >= 0; last--) {
            if (prefix[last] != (byte) 0xff) {
                byte[] end = Arrays.copyOf(prefix, last + 1);
                end[last]++;
                return end;
            }
        }
        return null;
    }

    /**
     * Returns the uncompressed size of the keys and values in {@code [from, to)}. In an update, and in a partition,
     * it reads the whole range and is exact. Elsewhere it reads about 1 MiB and estimates the rest, so replicas may
     * differ.
     *
     * @param to null for no upper bound
     */
    default long estimateBytes(byte[] from, byte @Nullable [] to) {
        long[] bytes = {0};
        scan(from, to, (key, value) -> {
            bytes[0] += (long) key.length + value.length;
            return true;
        });
        return bytes[0];
    }
}

package io.flotilla.logdb.wal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * In-memory changes to an ordered store: those of one transaction, or those in the WAL that await a checkpoint. Only
 * the writer modifies them; any thread may call {@link #touches}, {@link #get} and {@link #seen}.
 */
final class Changes {
    /** Sees what becomes of a key: {@code value} null when it is deleted. */
    interface Visitor {
        void visit(byte[] key, @Nullable DirectBuffer value) throws LogDbException;
    }

    /** What becomes of a key. A value that is deleted stays for the views that began before: null if it was never here. */
    private record Change(@Nullable UnsafeBuffer value, boolean deleted) {
        private int length() {
            return deleted || value == null ? 0 : value.capacity();
        }
    }

    /** What the store behind writes for a deletion: numbers of the pages that it frees, at most as many as a value has. */
    private static final int BYTES_OF_A_DELETION = 64 * Long.BYTES;

    private final ConcurrentSkipListMap<byte[], Change> byKey = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private int count;
    private long bytes;
    private int deletions;

    /** The key in a scratch, as changes keep it. */
    static byte[] copy(DirectBuffer key, int length) {
        byte[] bytes = new byte[length];
        key.getBytes(0, bytes);
        return bytes;
    }

    /** Room for a new or replaced value. */
    MutableDirectBuffer put(byte[] key, int length) {
        UnsafeBuffer value = new UnsafeBuffer(new byte[length]);
        set(key, new Change(value, false));
        return value;
    }

    /** Takes over a value that does not change any more. */
    void put(byte[] key, UnsafeBuffer value) {
        set(key, new Change(value, false));
    }

    void delete(byte[] key) {
        Change before = byKey.get(key);
        set(key, new Change(before == null ? null : before.value, true));
    }

    /** Does everything that {@code later} does; its values are shared from now on. */
    void addAll(Changes later) {
        for (Map.Entry<byte[], Change> entry : later.byKey.entrySet()) {
            Change change = entry.getValue();
            if (change.deleted) {
                delete(entry.getKey());
            } else {
                set(entry.getKey(), change);
            }
        }
    }

    /** True if anything becomes of the key here. */
    boolean touches(byte[] key) {
        return byKey.containsKey(key);
    }

    /** The value that the key has after all changes; null if there is none, or if they do not touch it. */
    @Nullable
    DirectBuffer get(byte[] key) {
        Change change = byKey.get(key);
        return change == null || change.deleted ? null : change.value;
    }

    /**
     * The value that the key had here last, deleted or not: what a view has to see that began while it was needed. For keys whose value never changes. Any thread.
     */
    @Nullable
    DirectBuffer seen(byte[] key) {
        Change change = byKey.get(key);
        return change == null ? null : change.value;
    }

    /** Visits all changes in the order of their keys. */
    void forEach(Visitor visitor) throws LogDbException {
        for (Map.Entry<byte[], Change> entry : byKey.entrySet()) {
            Change change = entry.getValue();
            visitor.visit(entry.getKey(), change.deleted ? null : change.value);
        }
    }

    /**
     * Makes all changes in a transaction.
     *
     * @param scratch for keys, in memory that the store can take them from
     */
    void applyTo(OrderedStore.Write txn, MutableDirectBuffer scratch) throws LogDbException {
        forEach((key, value) -> {
            scratch.putBytes(0, key);
            if (value == null) {
                txn.delete(scratch, key.length);
                return;
            }
            boolean atTheEnd = key[0] == JournalLayout.CHUNK_KEY;
            MutableDirectBuffer to = atTheEnd
                    ? txn.append(scratch, key.length, value.capacity())
                    : txn.put(scratch, key.length, value.capacity());
            to.putBytes(0, value, 0, value.capacity());
        });
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Number of keys. */
    int count() {
        return count;
    }

    /** Bytes of all keys and of the values that they have afterwards. */
    long bytes() {
        return bytes;
    }

    /** About as many bytes as the store behind will write for them. */
    long cost() {
        return bytes + (long) deletions * BYTES_OF_A_DELETION;
    }

    private void set(byte[] key, Change change) {
        Change before = byKey.put(key, change);
        if (before == null) {
            count++;
            bytes += key.length;
        } else {
            bytes -= before.length();
            deletions -= before.deleted ? 1 : 0;
        }
        bytes += change.length();
        deletions += change.deleted ? 1 : 0;
    }
}

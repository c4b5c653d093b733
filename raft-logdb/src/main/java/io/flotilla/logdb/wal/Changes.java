package io.flotilla.logdb.wal;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * In-memory changes to an ordered store: those of one transaction, or those in the WAL that await a checkpoint. Only
 * the writer modifies them; any thread may call {@link #touches}, {@link #get} and {@link #lastPut}.
 */
final class Changes {
    /** Visits a changed key. {@code value} is null for a deletion. */
    interface Visitor {
        void visit(byte[] key, @Nullable DirectBuffer value) throws LogDbException;
    }

    /**
     * A put or a deletion. If a deletion follows a put in this change set, it keeps the value for readers that began
     * earlier.
     */
    private record Change(@Nullable ByteView value, boolean deleted) {
        private int length() {
            return deleted || value == null ? 0 : value.capacity();
        }
    }

    /** The estimated bytes that the backing store writes per deletion, to list the pages that the value occupied. */
    private static final int BYTES_OF_A_DELETION = 64 * Long.BYTES;

    private final ConcurrentSkipListMap<byte[], Change> byKey = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private int count;
    private long bytes;
    private int deletions;

    /** Copies a key out of a scratch buffer. */
    static byte[] copy(DirectBuffer key, int length) {
        byte[] bytes = new byte[length];
        key.getBytes(0, bytes);
        return bytes;
    }

    /** Puts a value, and returns its buffer for the caller to fill. */
    ByteView put(byte[] key, int length) {
        ByteView value = new ByteView(new byte[length]);
        set(key, new Change(value, false));
        return value;
    }

    /** Puts a value without copying it. It must not be modified afterwards. */
    void put(byte[] key, ByteView value) {
        set(key, new Change(value, false));
    }

    void delete(byte[] key) {
        Change before = byKey.get(key);
        set(key, new Change(before == null ? null : before.value, true));
    }

    /** Applies the changes of {@code later}, and shares its values. */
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

    /** Whether these changes put or delete the key. */
    boolean touches(byte[] key) {
        return byKey.containsKey(key);
    }

    /** The key's value after these changes; null if they delete the key or do not include it. */
    @Nullable
    DirectBuffer get(byte[] key) {
        Change change = byKey.get(key);
        return change == null || change.deleted ? null : change.value;
    }

    /**
     * The last value that was put for the key, even if it was then deleted, because an earlier read may still need it.
     * Only for keys with immutable values. Thread safe.
     */
    @Nullable
    DirectBuffer lastPut(byte[] key) {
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
     * Applies all changes to a transaction.
     *
     * @param scratch a buffer for keys, in memory that the store accepts
     */
    void applyTo(OrderedStore.Write txn, ByteView scratch) throws LogDbException {
        forEach((key, value) -> {
            scratch.putBytes(0, key);
            if (value == null) {
                txn.delete(scratch, key.length);
                return;
            }
            boolean atTheEnd = key[0] == JournalLayout.CHUNK_KEY;
            ByteView to = atTheEnd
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

    /** The total size of the changed keys and their new values. */
    long bytes() {
        return bytes;
    }

    /** An estimate of the bytes that the backing store will write for these changes. */
    long estimatedWriteBytes() {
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

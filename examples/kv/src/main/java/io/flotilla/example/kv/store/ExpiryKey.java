package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The keys of the index that orders a group's deadlines: 0xFF, 'x', the deadline as big-endian i64, then the key that
 * expires. They are stored with the group's other keys, and so are committed with them. Snapshots omit the index.
 */
final class ExpiryKey {
    /** The value of every index entry. */
    static final KvValue ENTRY = new KvValue(new byte[0], 1);

    private static final char PREFIX = 0xFF00 | 'x';
    private static final int KEY_OFFSET = Character.BYTES + Long.BYTES;

    private ExpiryKey() {}

    static byte[] of(long deadlineMs, byte[] key) {
        return ByteBuffer.allocate(KEY_OFFSET + key.length)
                .putChar(PREFIX)
                .putLong(deadlineMs)
                .put(key)
                .array();
    }

    /** Returns a key that sorts before all entries with this deadline. */
    static byte[] lowerBound(long deadlineMs) {
        return of(deadlineMs, new byte[0]);
    }

    static boolean isIndexKey(byte[] key) {
        return key.length > KEY_OFFSET && ByteBuffer.wrap(key).getChar() == PREFIX;
    }

    static long deadlineOf(byte[] indexKey) {
        return ByteBuffer.wrap(indexKey).getLong(Character.BYTES);
    }

    static byte[] keyOf(byte[] indexKey) {
        return Arrays.copyOfRange(indexKey, KEY_OFFSET, indexKey.length);
    }
}

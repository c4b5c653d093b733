package io.flotilla.example.kv.store;

import io.flotilla.buffer.ByteView;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The LMDB key of a value. Big-endian, so that a group's keys are adjacent.
 *
 * <pre>
 *   0          8             12
 *   groupId    generation    key ...
 * </pre>
 *
 * <p>The generation separates a group's current state from a snapshot that is being installed.
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is defined below
record DataKey(long groupId, int generation, byte[] key) implements Comparable<DataKey> {
    static final int GENERATION_OFFSET = 8;
    static final int KEY_OFFSET = 12;

    /** The longest key that LMDB accepts. */
    static final int MAX_BYTES = 511;

    /** Internal keys start with 0xFF. That is not valid UTF-8, so no client can access them. */
    boolean isInternal() {
        return key[0] == (byte) 0xFF;
    }

    /** Encodes the key at offset 0, and returns its length. */
    int encode(ByteView buffer) {
        encodePrefix(buffer, groupId, generation);
        buffer.putBytes(KEY_OFFSET, key);
        return KEY_OFFSET + key.length;
    }

    /** Encodes the prefix of all keys in a group's generation, and returns its length. */
    static int encodePrefix(ByteView buffer, long groupId, int generation) {
        buffer.putLong(0, groupId, ByteOrder.BIG_ENDIAN);
        buffer.putInt(GENERATION_OFFSET, generation, ByteOrder.BIG_ENDIAN);
        return KEY_OFFSET;
    }

    static long groupOf(DirectBuffer encoded) {
        return encoded.getLong(0, ByteOrder.BIG_ENDIAN);
    }

    static int generationOf(DirectBuffer encoded) {
        return encoded.getInt(GENERATION_OFFSET, ByteOrder.BIG_ENDIAN);
    }

    static byte[] keyOf(DirectBuffer encoded) {
        byte[] key = new byte[encoded.capacity() - KEY_OFFSET];
        encoded.getBytes(KEY_OFFSET, key);
        return key;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof DataKey k
                && k.groupId == groupId
                && k.generation == generation
                && Arrays.equals(k.key, key);
    }

    @Override
    public int hashCode() {
        return (Long.hashCode(groupId) * 31 + generation) * 31 + Arrays.hashCode(key);
    }

    /** The order of the encoded keys. */
    @Override
    public int compareTo(DataKey other) {
        if (groupId != other.groupId) {
            return Long.compare(groupId, other.groupId);
        }
        if (generation != other.generation) {
            return Integer.compare(generation, other.generation);
        }
        // For short keys without the optimizing compiler, a loop is faster than Arrays.compareUnsigned.
        for (int i = 0, common = Math.min(key.length, other.key.length); i < common; i++) {
            if (key[i] != other.key[i]) {
                return (key[i] & 0xFF) - (other.key[i] & 0xFF);
            }
        }
        return key.length - other.key.length;
    }
}

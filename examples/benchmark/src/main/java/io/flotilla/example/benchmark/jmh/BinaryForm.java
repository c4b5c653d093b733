package io.flotilla.example.benchmark.jmh;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A key and a value as plain bytes, little-endian.
 *
 * <pre>
 *   length of all that follows u64, key length u64, key, value length u64, value
 * </pre>
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record BinaryForm(byte[] key, byte[] value) {
    private static final int LENGTHS_BYTES = 2 * Long.BYTES;

    byte[] encode() {
        int length = key.length + value.length + LENGTHS_BYTES;
        return ByteBuffer.allocate(Long.BYTES + length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(length)
                .putLong(key.length)
                .put(key)
                .putLong(value.length)
                .put(value)
                .array();
    }

    /** @throws IllegalArgumentException if the bytes are malformed */
    static BinaryForm decode(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        if (length(buffer) != buffer.remaining()) {
            throw malformed();
        }
        BinaryForm pair = new BinaryForm(readField(buffer), readField(buffer));
        if (buffer.hasRemaining()) {
            throw malformed();
        }
        return pair;
    }

    private static byte[] readField(ByteBuffer buffer) {
        byte[] part = new byte[length(buffer)];
        buffer.get(part);
        return part;
    }

    private static int length(ByteBuffer buffer) {
        long length = buffer.remaining() < Long.BYTES ? -1 : buffer.getLong();
        if (length < 0 || length > buffer.remaining()) {
            throw malformed();
        }
        return (int) length;
    }

    private static IllegalArgumentException malformed() {
        return new IllegalArgumentException("invalid key-value encoding: a length is out of range");
    }
}

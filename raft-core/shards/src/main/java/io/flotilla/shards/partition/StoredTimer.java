package io.flotilla.shards.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The value of a timer's row in a group that records its calls: deadline(8) failures(4) position(4) messageLength(1)
 * message failure.
 *
 * @param position 0, or its place in its key's queue. A timer that fails begins that queue, and the key's later timers
 *     join it when they are due, so that they keep their order
 * @param failure the last one; empty if the timer has not failed
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record StoredTimer(long deadlineMs, int failures, int position, byte[] message, String failure) {
    private static final int FIXED_BYTES = Long.BYTES + 2 * Integer.BYTES + 1;

    /** Whether a timer's value has this layout, and not only a deadline. */
    static boolean isLayoutOf(byte[] value) {
        return value.length >= FIXED_BYTES;
    }

    public static int positionOf(byte[] value) {
        return isLayoutOf(value) ? ByteBuffer.wrap(value).getInt(Long.BYTES + Integer.BYTES) : 0;
    }

    public static StoredTimer decode(byte[] value) {
        ByteBuffer in = ByteBuffer.wrap(value);
        int end = FIXED_BYTES + Byte.toUnsignedInt(value[FIXED_BYTES - 1]);
        return new StoredTimer(
                in.getLong(),
                in.getInt(),
                in.getInt(),
                Arrays.copyOfRange(value, FIXED_BYTES, end),
                new String(value, end, value.length - end, UTF_8));
    }

    /** Why a queued timer waits. */
    public String describe() {
        return failures == 0 ? "it waits for an earlier timer that has failed" : "failure " + failures + ": " + failure;
    }

    public byte[] encode() {
        byte[] text = failure.getBytes(UTF_8);
        return ByteBuffer.allocate(FIXED_BYTES + message.length + text.length)
                .putLong(deadlineMs)
                .putInt(failures)
                .putInt(position)
                .put((byte) message.length)
                .put(message)
                .put(text)
                .array();
    }
}

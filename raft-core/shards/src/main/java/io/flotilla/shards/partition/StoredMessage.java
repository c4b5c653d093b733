package io.flotilla.shards.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.RowKeys;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * The value of a message's row at its sender: released(1) toHash(4) id(36) version(4) toLength(1) to reasonLength(2)
 * reason payload.
 *
 * @param released whether it is a release record, which has no payload
 * @param version in a returned message of format 5, {@link #AWAITS_HANDLER} if no handler has seen it
 * @param reason empty unless the message has returned
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record StoredMessage(
        boolean released, long toHash, Origin id, int version, byte[] to, String reason, byte[] payload) {
    private static final int FIXED_BYTES = 1 + Integer.BYTES + Origin.BYTES + Integer.BYTES + 1 + Short.BYTES;

    private static final int AWAITS_HANDLER = -1;

    static StoredMessage pending(Origin id, byte[] to, int version, byte[] payload) {
        return new StoredMessage(false, RowKeys.hash(to), id, version, to, "", payload);
    }

    public static StoredMessage decode(byte[] value) {
        ByteBuffer in = ByteBuffer.wrap(value);
        return new StoredMessage(
                in.get() != 0,
                Integer.toUnsignedLong(in.getInt()),
                Origin.read(in),
                in.getInt(),
                take(in, Byte.toUnsignedInt(in.get())),
                new String(take(in, Short.toUnsignedInt(in.getShort())), UTF_8),
                take(in, in.remaining()));
    }

    static boolean isWellFormed(byte[] value) {
        try {
            return decode(value).to.length > 0;
        } catch (BufferUnderflowException e) {
            return false;
        }
    }

    public static boolean isReleased(byte[] value) {
        return value[0] != 0;
    }

    public static long toHashOf(byte[] value) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(value).getInt(1));
    }

    public StoredMessage toRelease() {
        return new StoredMessage(true, toHash, id, 0, to, "", new byte[0]);
    }

    StoredMessage returnedFor(String refusal, boolean awaitsHandler) {
        return new StoredMessage(
                false, toHash, id, awaitsHandler ? AWAITS_HANDLER : Math.max(0, version), to, refusal, payload);
    }

    public boolean awaitsHandler() {
        return version == AWAITS_HANDLER;
    }

    public byte[] encode() {
        byte[] text = reason.getBytes(UTF_8);
        return ByteBuffer.allocate(FIXED_BYTES + to.length + text.length + payload.length)
                .put((byte) (released ? 1 : 0))
                .putInt((int) toHash)
                .put(id.toBytes())
                .putInt(version)
                .put((byte) to.length)
                .put(to)
                .putShort((short) text.length)
                .put(text)
                .put(payload)
                .array();
    }

    private static byte[] take(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}

package io.flotilla.shards.format;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The keys in a group's store. A row's is the byte 1, the hash (u32), the length of the routing key (u8), the routing
 * key, and the row's own key. So the rows of a range of hashes are adjacent. {@code HiddenKeys} has the other keys.
 */
public final class RowKeys {
    public static final int START_BYTES = 1 + Integer.BYTES;

    private static final byte ROW = 1;
    private static final byte PIECE = 2;
    private static final ThreadLocal<MessageDigest> SHA_256 = ThreadLocal.withInitial(RowKeys::newDigest);

    private RowKeys() {}

    /** The first four bytes of the key's SHA-256, as an unsigned big-endian number. */
    public static long hash(byte[] routingKey) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(sha256(routingKey)).getInt());
    }

    public static byte[] sha256(byte[] bytes) {
        return SHA_256.get().digest(bytes);
    }

    /** The key of the {@link ShardState} or the {@link ShardMap}. */
    public static byte[] state() {
        return new byte[] {0};
    }

    /** The key of a piece of the rows in transit. */
    public static byte[] piece(long offset) {
        return ByteBuffer.allocate(1 + Long.BYTES).put(PIECE).putLong(offset).array();
    }

    /** A key below all rows of this hash, and above those of lower ones. Also for {@link Ranges#END}. */
    public static byte[] start(long hash) {
        return hash == Ranges.END
                ? new byte[] {ROW + 1}
                : ByteBuffer.allocate(START_BYTES).put(ROW).putInt((int) hash).array();
    }

    /** What all keys of a partition start with. */
    public static byte[] prefix(long hash, byte[] routingKey) {
        return ByteBuffer.allocate(START_BYTES + 1 + routingKey.length)
                .put(ROW)
                .putInt((int) hash)
                .put((byte) routingKey.length)
                .put(routingKey)
                .array();
    }

    /** Whether the key is that of a row, or a place among them. */
    public static boolean hasHash(byte[] key) {
        return key.length >= START_BYTES && key[0] == ROW;
    }

    public static long hashOf(byte[] rowKey) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(rowKey).getInt(1));
    }

    public static byte[] routingKeyOf(byte[] rowKey) {
        return Arrays.copyOfRange(rowKey, START_BYTES + 1, START_BYTES + 1 + Byte.toUnsignedInt(rowKey[START_BYTES]));
    }

    /** A routing key in quotes, with each byte that is not printable ASCII in hexadecimal. */
    public static String describe(byte[] routingKey) {
        StringBuilder text = new StringBuilder("\"");
        for (byte each : routingKey) {
            if (each >= ' ' && each <= '~' && each != '"' && each != '\\') {
                text.append((char) each);
            } else {
                text.append("\\x").append(HexFormat.of().toHexDigits(each));
            }
        }
        return text.append('"').toString();
    }

    static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}

package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import io.flotilla.buffer.ByteView;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;

/**
 * The LMDB encoding of a {@link KvValue}. Big-endian.
 *
 * <pre>
 *   0         8                                          12
 *   revision  CRC32C of encoded key, revision and value  value ...
 * </pre>
 *
 * <p>The checksum covers the key, so that a misplaced page is detected too. A value with a TTL has its revision
 * negated, and begins with its deadline as i64.
 */
final class StoredValue {
    static final int CHECKSUM_OFFSET = 8;
    static final int VALUE_OFFSET = 12;

    private StoredValue() {}

    static int length(KvValue value) {
        return VALUE_OFFSET + (value.hasTtl() ? Long.BYTES : 0) + requireNonNull(value.value()).length;
    }

    /** Writes the {@link #length} bytes of a value that is not absent. */
    static void encode(DirectBuffer key, KvValue value, ByteView place) {
        byte[] bytes = requireNonNull(value.value());
        if (value.hasTtl()) {
            ByteBuffer body = ByteBuffer.allocate(Long.BYTES + bytes.length);
            encode(
                    key,
                    -value.revision(),
                    body.putLong(value.expiresMs()).put(bytes).array(),
                    place);
        } else {
            encode(key, value.revision(), bytes, place);
        }
    }

    /** Writes a value of {@code VALUE_OFFSET + bytes.length} bytes. */
    static void encode(DirectBuffer key, long revision, byte[] bytes, ByteView place) {
        place.putLong(0, revision, ByteOrder.BIG_ENDIAN);
        place.putInt(CHECKSUM_OFFSET, checksum(key, revision, bytes), ByteOrder.BIG_ENDIAN);
        place.putBytes(VALUE_OFFSET, bytes);
    }

    /**
     * Copies a value out of LMDB's page.
     *
     * @throws KvStoreException if its checksum does not match
     */
    static KvValue decode(DirectBuffer key, DirectBuffer stored) throws KvStoreException {
        int length = stored.capacity() - VALUE_OFFSET;
        if (length < 0) {
            throw corrupt(key, "has only " + stored.capacity() + " bytes");
        }
        byte[] bytes = new byte[length];
        stored.getBytes(VALUE_OFFSET, bytes);
        long revision = stored.getLong(0, ByteOrder.BIG_ENDIAN);
        int expected = stored.getInt(CHECKSUM_OFFSET, ByteOrder.BIG_ENDIAN);
        int found = checksum(key, revision, bytes);
        if (found != expected) {
            throw corrupt(
                    key,
                    "has the checksum " + Integer.toHexString(found) + ", expected " + Integer.toHexString(expected));
        }
        return revision >= 0
                ? new KvValue(bytes, revision)
                : new KvValue(
                        Arrays.copyOfRange(bytes, Long.BYTES, length),
                        -revision,
                        ByteBuffer.wrap(bytes).getLong());
    }

    private static int checksum(DirectBuffer key, long revision, byte[] bytes) {
        byte[] head = Arrays.copyOf(copy(key), key.capacity() + Long.BYTES);
        for (int i = 0; i < Long.BYTES; i++) {
            head[key.capacity() + i] = (byte) (revision >>> (8 * i));
        }
        CRC32C crc = new CRC32C();
        crc.update(head);
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static byte[] copy(DirectBuffer key) {
        byte[] bytes = new byte[key.capacity()];
        key.getBytes(0, bytes);
        return bytes;
    }

    private static KvStoreException corrupt(DirectBuffer key, String what) {
        return new KvStoreException(
                "the key-value store is corrupt: a value of group " + DataKey.groupOf(key) + " " + what);
    }
}

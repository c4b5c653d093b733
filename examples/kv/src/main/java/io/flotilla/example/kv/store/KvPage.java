package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNullElse;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Keys with their values, as they travel between nodes. Encoded big-endian: u8 flags (1 more, 2 trailer), then per item
 * u16 key length, key, i64 revision, i32 value length, value. Revision 0 stands for an absent key.
 *
 * <p>A page with a position or a TTL ends with a trailer. It is encoded as one more item, with an empty key and
 * revision 0. Its value is i64 position, then per TTL i32 item
 * number, i64 expiry.
 *
 * @param more whether further keys may follow the last item
 * @param position the {@linkplain Positions position} of the state that was read, or {@link #NO_POSITION}. In
 *     the result of a command in a repaired group, it is the revision of that command
 */
public record KvPage(List<Item> items, boolean more, long position) {
    public static final long NO_POSITION = -1;

    /** A page of this size fits in one frame. So does a page with a single item of any size. */
    public static final int MAX_BYTES = 1_000_000;

    private static final int ITEM_BYTES = 14;
    private static final int TTL_BYTES = 12;
    private static final int MORE = 1;
    private static final int TRAILER = 2;

    public KvPage(List<Item> items, boolean more) {
        this(items, more, NO_POSITION);
    }

    /** A key and its value. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Item(byte[] key, KvValue value) {
        /** Returns the encoded size. */
        public int bytes() {
            byte[] bytes = value.value();
            return ITEM_BYTES + key.length + (bytes == null ? 0 : bytes.length) + (value.hasTtl() ? TTL_BYTES : 0);
        }
    }

    public byte[] encode() {
        boolean hasTrailer = position != NO_POSITION || items.stream().anyMatch(item -> item.value.hasTtl());
        int length = 1 + items.stream().mapToInt(Item::bytes).sum() + (hasTrailer ? ITEM_BYTES + Long.BYTES : 0);
        ByteBuffer out = ByteBuffer.allocate(length).put((byte) ((more ? MORE : 0) | (hasTrailer ? TRAILER : 0)));
        for (Item item : items) {
            byte[] value = requireNonNullElse(item.value.value(), new byte[0]);
            out.putChar((char) item.key.length).put(item.key).putLong(item.value.revision());
            out.putInt(value.length).put(value);
        }
        if (hasTrailer) {
            out.putChar((char) 0).putLong(0);
            out.putInt(out.remaining() - Integer.BYTES).putLong(position);
            for (int i = 0; i < items.size(); i++) {
                KvValue value = items.get(i).value;
                if (value.hasTtl()) {
                    out.putInt(i).putLong(value.expiresMs());
                }
            }
        }
        return out.array();
    }

    /** @throws BufferUnderflowException if the bytes are not a page */
    public static KvPage decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int flags = in.get();
        boolean more = (flags & MORE) != 0;
        List<Item> items = new ArrayList<>();
        while (in.hasRemaining()) {
            byte[] key = readBytes(in, in.getChar());
            long revision = in.getLong();
            byte[] value = readBytes(in, in.getInt());
            if ((flags & TRAILER) != 0 && !in.hasRemaining()) {
                return withTrailer(items, more, ByteBuffer.wrap(value));
            }
            items.add(new Item(key, revision == 0 ? KvValue.ABSENT : new KvValue(value, revision)));
        }
        return new KvPage(items, more);
    }

    private static KvPage withTrailer(List<Item> items, boolean more, ByteBuffer trailer) {
        long position = trailer.getLong();
        while (trailer.hasRemaining()) {
            int number = trailer.getInt();
            if (number < 0 || number >= items.size()) {
                throw new BufferUnderflowException();
            }
            Item item = items.get(number);
            items.set(
                    number,
                    new Item(item.key, new KvValue(item.value.value(), item.value.revision(), trailer.getLong())));
        }
        return new KvPage(items, more, position);
    }

    /** Returns the key of the last item, which must exist. */
    public byte[] lastKey() {
        return items.get(items.size() - 1).key;
    }

    /** Reads {@code length} bytes. The length comes from untrusted input, so it is checked first. */
    static byte[] readBytes(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}

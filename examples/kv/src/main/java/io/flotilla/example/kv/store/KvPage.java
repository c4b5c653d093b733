package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNullElse;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Keys with their values, as they travel between nodes. Encoded big-endian: u8 more, then per item u16 key length,
 * key, i64 revision, i32 value length, value. Revision 0 stands for an absent key.
 *
 * @param more whether further keys may follow the last item
 */
public record KvPage(List<Item> items, boolean more) {
    /** A page of this size fits in one frame. So does a page with a single item of any size. */
    public static final int MAX_BYTES = 1_000_000;

    private static final int ITEM_BYTES = 14;

    /** A key and its value. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Item(byte[] key, KvValue value) {
        /** Returns the encoded size. */
        public int bytes() {
            byte[] bytes = value.value();
            return ITEM_BYTES + key.length + (bytes == null ? 0 : bytes.length);
        }
    }

    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(
                        1 + items.stream().mapToInt(Item::bytes).sum())
                .put((byte) (more ? 1 : 0));
        for (Item item : items) {
            byte[] value = requireNonNullElse(item.value.value(), new byte[0]);
            out.putChar((char) item.key.length).put(item.key).putLong(item.value.revision());
            out.putInt(value.length).put(value);
        }
        return out.array();
    }

    /** @throws BufferUnderflowException if the bytes are not a page */
    public static KvPage decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        boolean more = in.get() != 0;
        List<Item> items = new ArrayList<>();
        while (in.hasRemaining()) {
            byte[] key = readBytes(in, in.getChar());
            long revision = in.getLong();
            byte[] value = readBytes(in, in.getInt());
            items.add(new Item(key, revision == 0 ? KvValue.ABSENT : new KvValue(value, revision)));
        }
        return new KvPage(items, more);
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

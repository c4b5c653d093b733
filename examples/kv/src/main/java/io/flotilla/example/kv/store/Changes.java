package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Consecutive changes of one group, in log order. The changes of one command are never split. Encoded big-endian: i64
 * through, then per change u16 key length, key, i64 revision, i32 value length (-1 for a deletion), value. A revision
 * that differs from its log index is preceded by the negated index, as i64.
 *
 * @param through the log index up to which the list is complete
 */
public record Changes(List<Change> list, long through) {
    public int bytes() {
        int bytes = 0;
        for (Change change : list) {
            bytes += change.bytes();
        }
        return bytes;
    }

    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES + bytes()).putLong(through);
        for (Change change : list) {
            byte[] value = change.value();
            out.putChar((char) change.key().length).put(change.key());
            if (change.index() != change.revision()) {
                out.putLong(-change.index());
            }
            out.putLong(change.revision());
            if (value == null) {
                out.putInt(-1);
            } else {
                out.putInt(value.length).put(value);
            }
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    /** @throws java.nio.BufferUnderflowException if the bytes are malformed */
    public static Changes decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        long through = in.getLong();
        List<Change> list = new ArrayList<>();
        while (in.hasRemaining()) {
            byte[] key = KvPage.readBytes(in, in.getChar());
            long first = in.getLong();
            long revision = first < 0 ? in.getLong() : first;
            int length = in.getInt();
            list.add(new Change(key, length == -1 ? null : KvPage.readBytes(in, length), Math.abs(first), revision));
        }
        return new Changes(list, through);
    }
}

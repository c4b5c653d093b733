package io.flotilla.shards.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The fields of this module's formats: big-endian 64-bit numbers, and arrays with a 32-bit length. */
public final class Wire {
    private Wire() {}

    /** The bytes are not in the expected format. Only this module throws it. */
    public static final class Malformed extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        public Malformed(String problem) {
            super("malformed request to a shard: " + problem + "; call sharded groups only through Shards");
        }
    }

    public static void require(boolean holds, String problem) {
        if (!holds) {
            throw new Malformed(problem);
        }
    }

    public static final class Writer {
        private ByteBuffer out;

        /** Starts with the byte that names a kind or a format. */
        public Writer(int first) {
            this(first, 128);
        }

        /** @param expectedBytes at least 1; the writer grows beyond it */
        public Writer(int first, int expectedBytes) {
            out = ByteBuffer.allocate(expectedBytes).put((byte) first);
        }

        public Writer number(long value) {
            room(Long.BYTES).putLong(value);
            return this;
        }

        public Writer flag(boolean value) {
            room(1).put((byte) (value ? 1 : 0));
            return this;
        }

        public Writer bytes(byte[] value) {
            room(Integer.BYTES + value.length).putInt(value.length).put(value);
            return this;
        }

        public Writer unsignedByte(int value) {
            room(1).put((byte) value);
            return this;
        }

        /** Writes the bytes without their length. */
        public Writer raw(byte[] value) {
            room(value.length).put(value);
            return this;
        }

        /** Writes at most 255 bytes after an 8-bit length. */
        public Writer key(byte[] value) {
            return unsignedByte(value.length).raw(value);
        }

        public Writer text(String value) {
            return bytes(value.getBytes(UTF_8));
        }

        public Writer numbers(List<Long> values) {
            number(values.size());
            values.forEach(this::number);
            return this;
        }

        public int size() {
            return out.position();
        }

        public byte[] toBytes() {
            return Arrays.copyOf(out.array(), out.position());
        }

        private ByteBuffer room(int bytes) {
            if (out.remaining() < bytes) {
                out = ByteBuffer.allocate(Math.max(2 * out.capacity(), out.position() + bytes))
                        .put(out.flip());
            }
            return out;
        }
    }

    /** Every method throws {@link Malformed}. */
    public static final class Reader {
        private final ByteBuffer in;

        public Reader(ByteBuffer in) {
            this.in = in;
        }

        public Reader(byte[] bytes) {
            this(ByteBuffer.wrap(bytes));
        }

        public int unsignedByte() {
            need(1);
            return Byte.toUnsignedInt(in.get());
        }

        public boolean flag() {
            return unsignedByte() != 0;
        }

        public long number() {
            need(Long.BYTES);
            return in.getLong();
        }

        public long number(long least, long most) {
            long value = number();
            if (value < least || value > most) {
                throw new Malformed(value + " is outside " + least + ".." + most);
            }
            return value;
        }

        public int count() {
            return (int) number(0, Integer.MAX_VALUE);
        }

        /** A hash, or the end of all hashes. */
        public long position() {
            return number(0, Ranges.END);
        }

        public byte[] bytes() {
            need(Integer.BYTES);
            return bytes(in.getInt());
        }

        /** As {@link #bytes()}, with a limit. */
        byte[] bytes(int most, String problem) {
            byte[] value = bytes();
            require(value.length <= most, problem);
            return value;
        }

        /** A 32-bit number within a range. */
        int integer(int least, int most) {
            need(Integer.BYTES);
            int value = in.getInt();
            if (value < least || value > most) {
                throw new Malformed(value + " is outside " + least + ".." + most);
            }
            return value;
        }

        /** Reads bytes without a length. */
        public byte[] bytes(int length) {
            need(length);
            byte[] value = new byte[length];
            in.get(value);
            return value;
        }

        public byte[] rest() {
            return bytes(in.remaining());
        }

        public byte[] key() {
            return bytes(unsignedByte());
        }

        public String text() {
            return new String(bytes(), UTF_8);
        }

        public List<Long> numbers() {
            List<Long> values = new ArrayList<>();
            for (int left = count(); left > 0; left--) {
                values.add(number());
            }
            return values;
        }

        public boolean hasMore() {
            return in.hasRemaining();
        }

        private void need(int bytes) {
            require(bytes >= 0 && bytes <= in.remaining(), "it ends early");
        }
    }
}

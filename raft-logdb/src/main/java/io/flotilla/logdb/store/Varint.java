package io.flotilla.logdb.store;

/** Variable-length integers (LEB128): 7 bits per byte, lowest first, with the high bit set on all but the last byte. */
public final class Varint {
    /** The maximum length of a varint in bytes. */
    public static final int MAX_LENGTH = 10;

    private static final int BITS = 7;
    private static final int MORE = 0x80;

    private Varint() {}

    /** Writes {@code value} as an unsigned varint, and returns the end offset. */
    public static int put(byte[] to, int at, long value) {
        int next = at;
        long rest = value;
        while ((rest & -MORE) != 0) {
            to[next++] = (byte) (rest | MORE);
            rest >>>= BITS;
        }
        to[next++] = (byte) rest;
        return next;
    }

    /** Maps signed numbers near zero to small unsigned ones. */
    public static long zigzag(long value) {
        return value << 1 ^ value >> (Long.SIZE - 1);
    }

    /** Undoes {@link #zigzag}. */
    public static long unzigzag(long value) {
        return value >>> 1 ^ -(value & 1);
    }

    /** Reads varints from untrusted bytes. Reused; owned by one thread. */
    public static final class Reader {
        private byte[] bytes = {};
        private int at;
        private int end;
        private boolean broken;

        /** Starts reading the range {@code [from, to)} of {@code source}. */
        public void wrap(byte[] source, int from, int to) {
            bytes = source;
            at = from;
            end = to;
            broken = false;
        }

        /** Whether a read went past the end, or a number overflowed a long. All later reads return 0. */
        public boolean isBroken() {
            return broken;
        }

        /** Where the next number begins. */
        public int position() {
            return at;
        }

        public byte readByte() {
            if (at >= end) {
                broken = true;
            }
            return broken ? 0 : bytes[at++];
        }

        /** Reads an eight-byte little-endian number. */
        public long readFixedLong() {
            long value = 0;
            for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
                value |= (readByte() & 0xFFL) << shift;
            }
            return value;
        }

        public long readVarint() {
            long value = 0;
            for (int i = 0; i < MAX_LENGTH; i++) {
                byte next = readByte();
                value |= (next & MORE - 1L) << (i * BITS);
                if (next >= 0) {
                    broken |= i == MAX_LENGTH - 1 && next > 1;
                    return broken ? 0 : value;
                }
            }
            broken = true;
            return 0;
        }
    }
}

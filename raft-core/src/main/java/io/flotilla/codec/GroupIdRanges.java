package io.flotilla.codec;

import io.flotilla.spi.BadFrameException;
import java.util.Arrays;
import java.util.List;

/**
 * An immutable set of group ids of bounded size. It never omits an id. If the exact set is too large, it ignores as few
 * low bits of each id as necessary, and so also contains the neighbours of its ids.
 *
 * <pre>
 * u8 ignoredBits, i32 count, count × (varint distance from the previous bound, or from 0)
 * </pre>
 *
 * <p>The bounds are the first and the last of each range of ids, without the ignored bits. A varint is unsigned LEB128,
 * and a distance is taken modulo 2^64.
 */
public final class GroupIdRanges {
    /** The limit on the encoded bounds. 100,000 separate ids fit exactly if they are less than 16,384 apart. */
    static final int MAX_BYTES = 300 << 10;

    private final int ignoredBits;
    /** The first and the last of each range, ascending. */
    private final long[] bounds;

    private final int boundsBytes;

    private GroupIdRanges(int ignoredBits, long[] bounds) {
        this.ignoredBits = ignoredBits;
        this.bounds = bounds;
        int bytes = 0;
        for (int i = 0; i < bounds.length; i++) {
            bytes += (Long.SIZE - Long.numberOfLeadingZeros(distance(i) | 1) + 6) / 7;
        }
        this.boundsBytes = bytes;
    }

    /** The most precise set that contains all these ids. */
    public static GroupIdRanges of(List<Long> groupIds) {
        long[] ids = groupIds.stream().mapToLong(Long::longValue).sorted().toArray();
        GroupIdRanges ranges = of(ids, 0);
        while (ranges.boundsBytes > MAX_BYTES) {
            ranges = of(ids, ranges.ignoredBits + 1);
        }
        return ranges;
    }

    private static GroupIdRanges of(long[] sortedIds, int ignoredBits) {
        long[] bounds = new long[2 * sortedIds.length];
        int count = 0;
        for (long id : sortedIds) {
            long value = id >> ignoredBits;
            if (count == 0 || (value != bounds[count - 1] && value - 1 != bounds[count - 1])) {
                bounds[count] = value;
                count += 2;
            }
            bounds[count - 1] = value;
        }
        return new GroupIdRanges(ignoredBits, Arrays.copyOf(bounds, count));
    }

    public boolean contains(long groupId) {
        int found = Arrays.binarySearch(bounds, groupId >> ignoredBits);
        return found >= 0 || (-found - 1) % 2 == 1;
    }

    public boolean isEmpty() {
        return bounds.length == 0;
    }

    /** The encoded length in bytes. */
    public int length() {
        return Byte.BYTES + Integer.BYTES + boundsBytes;
    }

    /** A 64-bit hash, by which a sender notices a change without keeping the set. */
    public long digest() {
        long digest = ignoredBits;
        for (long bound : bounds) {
            digest = (digest + bound + 0x9e3779b97f4a7c15L) * 0xbf58476d1ce4e5b9L;
            digest ^= digest >>> 29;
        }
        return digest;
    }

    private long distance(int index) {
        return bounds[index] - (index == 0 ? 0 : bounds[index - 1]);
    }

    void appendTo(FrameBuffer frame) {
        frame.appendByte(ignoredBits);
        frame.appendInt(bounds.length);
        for (int i = 0; i < bounds.length; i++) {
            long rest = distance(i);
            for (; (rest >>> 7) != 0; rest >>>= 7) {
                frame.appendByte((int) (rest & 0x7f) | 0x80);
            }
            frame.appendByte((int) rest);
        }
    }

    /** Reads the ranges, which end the record. */
    static GroupIdRanges read(PayloadReader body) throws BadFrameException {
        int ignoredBits = body.readByte();
        int count = body.readInt();
        if (ignoredBits >= Long.SIZE || count < 0 || count > MAX_BYTES || count % 2 != 0) {
            throw new BadFrameException("a group list ignores at most 63 bits and has an even number of at most "
                    + MAX_BYTES + " bounds, found " + ignoredBits + " bits and " + count + " bounds");
        }
        if (count > body.remaining()) {
            throw new BadFrameException("a group list of " + count + " bounds needs at least one byte for each, found "
                    + body.remaining() + " bytes");
        }
        long[] bounds = new long[count];
        for (int i = 0; i < count; i++) {
            bounds[i] = (i == 0 ? 0 : bounds[i - 1]) + readVarint(body);
            if (i > 0 && bounds[i] < bounds[i - 1]) {
                throw new BadFrameException(
                        "the ranges of a group list must ascend, found " + bounds[i] + " after " + bounds[i - 1]);
            }
        }
        body.requireEnd();
        GroupIdRanges ranges = new GroupIdRanges(ignoredBits, bounds);
        if (ranges.boundsBytes > MAX_BYTES) {
            throw new BadFrameException(
                    "a group list has at most " + MAX_BYTES + " bytes, found " + ranges.boundsBytes);
        }
        return ranges;
    }

    private static long readVarint(PayloadReader body) throws BadFrameException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int next = body.readByte();
            value |= (long) (next & 0x7f) << shift;
            if ((next & 0x80) == 0) {
                return value;
            }
        }
        throw new BadFrameException("a varint in a group list is longer than 10 bytes");
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof GroupIdRanges ranges
                && ignoredBits == ranges.ignoredBits
                && Arrays.equals(bounds, ranges.bounds);
    }

    @Override
    public int hashCode() {
        return 31 * ignoredBits + Arrays.hashCode(bounds);
    }

    @Override
    public String toString() {
        return "GroupIdRanges[" + bounds.length / 2 + " ranges, " + ignoredBits + " ignored bits]";
    }
}

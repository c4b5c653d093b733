package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;

/**
 * For each group of a watch, the {@linkplain io.flotilla.example.kv.store.Positions position} up to which the watch has
 * all changes. Its text is URL-safe base64 of: u8 version, i64 cluster id, then as unsigned LEB128 the first group, the
 * lowest position, and each position minus the lowest; then the CRC32C of all that as i32.
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record WatchCursor(long clusterId, int firstGroup, long[] positions) {
    /** The most groups that one watch can cover. */
    public static final int MAX_GROUPS = 4096;

    private static final byte VERSION = 1;
    private static final int MAX_NUMBER_BYTES = 9;
    private static final int MAX_HEADER_BYTES = 1 + Long.BYTES + 2 * MAX_NUMBER_BYTES + Integer.BYTES;

    /** An upper bound on the length of a cursor's text in a cluster with that many groups. */
    public static int maxLength(int groups) {
        return (MAX_HEADER_BYTES + MAX_NUMBER_BYTES * Math.min(groups, MAX_GROUPS)) * 4 / 3 + 1;
    }

    public boolean covers(KeyGroups.Range groups) {
        return groups.first() >= firstGroup && groups.end() - firstGroup <= positions.length;
    }

    public long positionOf(int group) {
        return positions[group - firstGroup];
    }

    public String encode() {
        long lowest = Long.MAX_VALUE;
        for (long position : positions) {
            lowest = Math.min(lowest, position);
        }
        ByteBuffer out = ByteBuffer.allocate(MAX_HEADER_BYTES + MAX_NUMBER_BYTES * positions.length);
        out.put(VERSION).putLong(clusterId);
        putNumber(out, firstGroup);
        putNumber(out, lowest);
        for (long position : positions) {
            putNumber(out, position - lowest);
        }
        out.putInt(checksum(out.array(), out.position()));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(out.array(), out.position()));
    }

    /** @throws FlotillaException.InvalidRequest if the text is not a cursor */
    public static WatchCursor parse(String text) {
        try {
            require(text.length() <= maxLength(MAX_GROUPS));
            ByteBuffer in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
            in.limit(in.capacity() - Integer.BYTES);
            require(in.get() == VERSION);
            long clusterId = in.getLong();
            int firstGroup = Math.toIntExact(getNumber(in));
            long lowest = getNumber(in);
            LongStream.Builder positions = LongStream.builder();
            do {
                positions.add(Math.addExact(lowest, getNumber(in)));
            } while (in.hasRemaining());
            WatchCursor cursor =
                    new WatchCursor(clusterId, firstGroup, positions.build().toArray());
            require(cursor.positions.length <= MAX_GROUPS
                    && cursor.encode().equals(text)); // also verifies the checksum
            return cursor;
        } catch (IllegalArgumentException | BufferUnderflowException | ArithmeticException e) {
            throw new FlotillaException.InvalidRequest("the cursor " + Excerpts.quoted(text)
                    + " is damaged; pass the cursor of a scan or the id of an event unchanged");
        }
    }

    private static void putNumber(ByteBuffer out, long number) {
        long rest = number;
        for (; rest >= 0x80; rest >>>= 7) {
            out.put((byte) (rest | 0x80));
        }
        out.put((byte) rest);
    }

    private static long getNumber(ByteBuffer in) {
        long number = 0;
        for (int i = 0; ; i++) {
            require(i < MAX_NUMBER_BYTES);
            byte next = in.get();
            number |= (next & 0x7FL) << (7 * i);
            if (next >= 0) {
                return number;
            }
        }
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    private static void require(boolean condition) {
        if (!condition) {
            throw new IllegalArgumentException();
        }
    }
}

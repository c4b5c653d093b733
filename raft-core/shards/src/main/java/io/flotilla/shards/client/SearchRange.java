package io.flotilla.shards.client;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SortPositions;
import io.flotilla.shards.format.Wire;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The range of an ordered search, and the cursors of its pages. A cursor is a checksum of this range and of a position,
 * and then that position. Anyone can compute the checksum, so a position outside the range is refused too.
 *
 * @param low the first of the {@link SortPositions} in the range
 * @param high the position after the last one
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record SearchRange(byte[] term, byte[] low, byte[] high, boolean descending) {
    private static final int FORMAT = 1;
    private static final int CHECKSUM_BYTES = 8;

    public static FlotillaException invalidCursor() {
        return new FlotillaException.InvalidRequest(
                "the cursor is not from a page of this search; pass it unchanged, with the same term, range and direction");
    }

    public byte[] cursorAt(byte[] position) {
        byte[] checksum = RowKeys.sha256(new Wire.Writer(FORMAT)
                .bytes(term)
                .bytes(low)
                .bytes(high)
                .flag(descending)
                .raw(position)
                .toBytes());
        return ByteBuffer.allocate(CHECKSUM_BYTES + position.length)
                .put(checksum, 0, CHECKSUM_BYTES)
                .put(position)
                .array();
    }

    byte[] positionOf(byte[] cursor) {
        if (cursor.length <= CHECKSUM_BYTES || cursor.length >= CHECKSUM_BYTES + SortPositions.MAX_BYTES) {
            throw invalidCursor();
        }
        byte[] position = Arrays.copyOfRange(cursor, CHECKSUM_BYTES, cursor.length);
        if (!Arrays.equals(cursor, cursorAt(position))
                || Arrays.compareUnsigned(position, low) < 0
                || Arrays.compareUnsigned(position, high) >= 0) {
            throw invalidCursor();
        }
        return position;
    }
}

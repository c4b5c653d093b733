package io.flotilla;

import java.nio.ByteBuffer;

/**
 * The place in a group's log from which a {@linkplain Reads#subscribe subscription} continues. It names the log's
 * history too, because a repair or a restore gives the same indexes to other commands. Immutable.
 *
 * <p>Positions come from {@link LogEntry#nextPosition}, {@link GroupCaller#positionAfter}, {@link #START} and {@link
 * GroupCaller#endPosition}. Store one with {@link #toBytes}. It is valid on every host and client of its cluster.
 *
 * @param nextIndex the first log index that a subscription delivers, at least 1
 * @param incarnation an opaque number that changes when the group is restored or created again; 0 if the position
 *     assumes the current history
 * @param history an opaque number that changes with each repair of that incarnation
 */
public record LogPosition(long nextIndex, long incarnation, long history) {
    /** The start of every log. A subscription from here fails once the first entries are compacted. */
    public static final LogPosition START = ofIndex(1);

    private static final byte FORMAT = 1;
    private static final int BYTES = 1 + 3 * Long.BYTES;

    /**
     * Checks the index.
     *
     * @throws FlotillaException.InvalidRequest if it is less than 1
     */
    public LogPosition {
        if (nextIndex < 1) {
            throw new FlotillaException.InvalidRequest("the index of a position must be at least 1, not " + nextIndex);
        }
    }

    /**
     * Converts a stored index. The position assumes the history that the group has when a subscription begins, so it
     * cannot detect an earlier repair or restore. Store the positions of the entries from then on.
     *
     * @param nextIndex the index of the last entry received, plus one
     * @throws FlotillaException.InvalidRequest if it is less than 1
     */
    public static LogPosition ofIndex(long nextIndex) {
        return new LogPosition(nextIndex, 0, 0);
    }

    /**
     * Reads the result of {@link #toBytes}. The array is not kept.
     *
     * @throws FlotillaException.InvalidRequest for other bytes
     */
    public static LogPosition fromBytes(byte[] bytes) {
        if (bytes.length != BYTES || bytes[0] != FORMAT) {
            throw new FlotillaException.InvalidRequest("these " + bytes.length + " bytes are not a position; pass the"
                    + " result of LogPosition.toBytes, or convert a stored index with LogPosition.ofIndex");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes, 1, BYTES - 1);
        return new LogPosition(in.getLong(), in.getLong(), in.getLong());
    }

    /** Returns 25 bytes that every later release can read. The caller owns the array. */
    public byte[] toBytes() {
        return ByteBuffer.allocate(BYTES)
                .put(FORMAT)
                .putLong(nextIndex)
                .putLong(incarnation)
                .putLong(history)
                .array();
    }
}

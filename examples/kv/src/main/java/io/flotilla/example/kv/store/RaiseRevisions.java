package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import java.time.Instant;
import org.agrona.DirectBuffer;

/**
 * The command that follows a repair. A revision is a log index plus the group's offset, and a repair reuses the indexes
 * of lost writes, so this raises the offset above all their revisions. A repetition only raises it further. Big-endian:
 *
 * <pre>
 *   u8 version, u8 type 5, i64 commitIndex, i64 minOffset
 * </pre>
 *
 * @param commitIndex the highest index that the repaired replica knew to be committed. The lost members may have had
 *     other writes at its later indexes, so keys that were written there get a new revision
 * @param minOffset the least new offset
 */
public record RaiseRevisions(long commitIndex, long minOffset) {
    private static final byte VERSION = 1;
    private static final byte TYPE = 5;
    private static final int BYTES = 18;

    /** More writes than a replica can have missed. */
    private static final long FIRST_OFFSET = 1L << 40;

    /** The step of a repair whose clock has not passed the previous repair. */
    private static final long STEP_WITHOUT_CLOCK = 1L << 32;

    private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");

    /** More than a group writes in a second, on average. */
    private static final long STEP_PER_SECOND = 1L << 16;

    /** With a clock that is far ahead, revisions still stay exact as JSON numbers. */
    private static final long MAX_SECONDS = 1L << 32;

    /** The offset grows with the time, so that it also exceeds that of a repair which this replica has missed. */
    public static RaiseRevisions at(Instant now, long commitIndex) {
        long seconds = Math.max(0, Math.min(MAX_SECONDS, now.getEpochSecond() - EPOCH.getEpochSecond()));
        return new RaiseRevisions(commitIndex, FIRST_OFFSET + seconds * STEP_PER_SECOND);
    }

    /** Follows the clock if possible: a fixed step gives two survivors that are repaired in turn the same offset. */
    long offsetAfter(long offset) {
        return minOffset > offset ? minOffset : offset + STEP_WITHOUT_CLOCK;
    }

    /** Returns the bytes to propose. */
    public byte[] encode() {
        return ByteBuffer.allocate(BYTES)
                .put(VERSION)
                .put(TYPE)
                .putLong(commitIndex)
                .putLong(minOffset)
                .array();
    }

    static boolean isRaise(DirectBuffer buffer, int offset, int length) {
        return length == BYTES && buffer.getByte(offset) == VERSION && buffer.getByte(offset + 1) == TYPE;
    }

    static RaiseRevisions decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes).position(2);
        return new RaiseRevisions(in.getLong(), in.getLong());
    }
}

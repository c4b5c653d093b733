package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.agrona.DirectBuffer;

/**
 * The command that follows a repair or a restore. A revision is a log index plus the group's offset, and both reuse the
 * indexes of lost writes, so this raises the offset above all their revisions. A repetition only raises it further.
 * Big-endian:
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

    /** Exceeds the revisions after 15 successive restores by release 0.13, each of which added up to 2^48. */
    private static final long FIRST_REVISION = 1L << 52;

    /** The step if the clock has not passed the previous command. */
    private static final long STEP_WITHOUT_CLOCK = 1L << 32;

    private static final Instant EPOCH = Instant.parse("2026-01-01T00:00:00Z");

    /** With a clock that is further ahead, revisions still stay exact as JSON numbers. */
    private static final Instant LATEST = Instant.parse("2150-01-01T00:00:00Z");

    /**
     * Only the clock orders two restores or repairs that know nothing of each other. So the next revision grows by one
     * for each microsecond, which is faster than a group writes, and does not depend on the group's log index.
     */
    public static RaiseRevisions at(Instant now, long commitIndex) {
        long micros = now.isBefore(EPOCH) ? 0 : ChronoUnit.MICROS.between(EPOCH, now.isAfter(LATEST) ? LATEST : now);
        return new RaiseRevisions(commitIndex, FIRST_REVISION + micros - commitIndex);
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

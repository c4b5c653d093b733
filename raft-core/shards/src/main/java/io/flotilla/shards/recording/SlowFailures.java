package io.flotilla.shards.recording;

import io.flotilla.shards.format.Envelope;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Remembers the messages whose handler was slow and has failed, and gives them that failure again for a while. The
 * sender may have stopped waiting, and so would repeat such a message without a pause. It sees only the calls
 * that could not be detached. Not thread safe.
 */
final class SlowFailures {
    private static final long SLOW_MS = 1_000;
    /** After a slow failure, all such messages pause for this many times its duration, which bounds their share. */
    private static final int PAUSE_FACTOR = 20;
    /** A message that was not sent again for this long was skipped, or has moved. */
    private static final long FORGET_AFTER_MS = 10 * 60_000;

    /** @param untilMs beyond the common pause, so that the messages take turns */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Failure(byte[] result, long untilMs, long seenMs) {}

    private final LongSupplier clockMs;
    /** The map stays small, because each of its entries has cost a second. */
    private final Map<ByteBuffer, Failure> byRow = new HashMap<>();

    private long pausedUntilMs = Long.MIN_VALUE;

    SlowFailures(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** @param row names the message */
    byte[] resultOf(byte[] row, Supplier<byte[]> call) {
        long startMs = clockMs.getAsLong();
        if (!byRow.isEmpty()) {
            byRow.values().removeIf(failure -> startMs - failure.seenMs > FORGET_AFTER_MS);
            Failure known = byRow.remove(ByteBuffer.wrap(row));
            if (known != null && startMs < Math.max(known.untilMs, pausedUntilMs)) {
                byRow.put(ByteBuffer.wrap(row), new Failure(known.result, known.untilMs, startMs));
                return known.result;
            }
        }
        byte[] result = call.get();
        long endMs = clockMs.getAsLong();
        if (endMs - startMs >= SLOW_MS && !Envelope.isFinal(result)) {
            long pauseMs = PAUSE_FACTOR * (endMs - startMs);
            pausedUntilMs = endMs + pauseMs;
            byRow.put(ByteBuffer.wrap(row), new Failure(result, endMs + 2 * pauseMs, endMs));
        }
        return result;
    }
}

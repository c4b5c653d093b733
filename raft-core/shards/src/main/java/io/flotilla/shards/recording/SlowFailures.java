package io.flotilla.shards.recording;

import io.flotilla.shards.format.Envelope;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Remembers the messages whose handler was slow and has failed, and gives them that failure again for a while. The sender
 * may have stopped waiting, and so would repeat such a message without a pause. Not thread safe.
 */
final class SlowFailures {
    private static final long SLOW_MS = 1_000;
    /** A failure is remembered for this many times its duration, which bounds its share of the group's time. */
    private static final int PAUSE_FACTOR = 20;

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Failure(byte[] result, long untilMs) {}

    private final LongSupplier clockMs;
    /** Small, because each entry has cost a second, and expires. */
    private final Map<ByteBuffer, Failure> byRow = new HashMap<>();

    SlowFailures(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** @param row names the message */
    byte[] resultOf(byte[] row, Supplier<byte[]> call) {
        long startMs = clockMs.getAsLong();
        if (!byRow.isEmpty()) {
            byRow.values().removeIf(failure -> failure.untilMs <= startMs);
            Failure known = byRow.get(ByteBuffer.wrap(row));
            if (known != null) {
                return known.result;
            }
        }
        byte[] result = call.get();
        long endMs = clockMs.getAsLong();
        if (endMs - startMs >= SLOW_MS && !Envelope.isFinal(result)) {
            byRow.put(ByteBuffer.wrap(row), new Failure(result, endMs + PAUSE_FACTOR * (endMs - startMs)));
        }
        return result;
    }
}

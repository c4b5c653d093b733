package io.flotilla.shards.recording;

import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a session's commands for a key in order around a slow handler. Once one is refused, those that were already on
 * their way are refused too, until its repetition arrives. Only the owner of the {@link Preparer} uses it.
 */
final class RefusedCommands {
    /** A caller that has not repeated its command within this time has given up. */
    private static final long WAIT_MS = 3_000;

    private static final int MAX_ENTRIES = 16_384;

    private record Caller(long session, ByteBuffer key) {}

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Refusal(long sequence, byte[] digest, long atMs) {}

    private final LongSupplier clockMs;
    /** Oldest first. */
    private final Map<Caller, Refusal> first = new LinkedHashMap<>();

    RefusedCommands(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** Call it only for a command that {@link #tryTake} has let pass. */
    void add(Preparation.@Nullable Position position, byte[] key, byte[] payload) {
        if (position != null && first.size() < MAX_ENTRIES) {
            first.put(
                    new Caller(position.session(), ByteBuffer.wrap(key)),
                    new Refusal(position.sequence(), RowKeys.sha256(payload), clockMs.getAsLong()));
        }
    }

    /** Returns false if the command must wait for the repetition of an earlier one. */
    boolean tryTake(Preparation.@Nullable Position position, byte[] key, byte[] payload) {
        if (first.isEmpty() || position == null) {
            return true;
        }
        forgetOld();
        Caller caller = new Caller(position.session(), ByteBuffer.wrap(key));
        Refusal refusal = first.get(caller);
        // An equal command that was sent before the refusal had arrived is another call.
        if (refusal != null
                && (position.lowestUnanswered() <= refusal.sequence
                        || !Arrays.equals(refusal.digest, RowKeys.sha256(payload)))) {
            return false;
        }
        first.remove(caller);
        return true;
    }

    void clear() {
        first.clear();
    }

    private void forgetOld() {
        long nowMs = clockMs.getAsLong();
        for (var oldest = first.values().iterator(); oldest.hasNext() && nowMs - oldest.next().atMs >= WAIT_MS; ) {
            oldest.remove();
        }
    }
}

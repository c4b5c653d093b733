package io.flotilla.shards.recording;

import io.flotilla.shards.partition.CallWatch;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The results of one group's detached calls, until their next attempts take them. The key's other calls wait meanwhile,
 * because they would change what the call has read. Replay checks such a recording like any other. Thread safe.
 */
final class FinishedCalls {
    /** Callers, relays and timers all repeat a waiting call several times within this time. */
    private static final long CLAIM_MS = 3_000;

    /**
     * What all attempts of a call share.
     *
     * @param hiddenRow the request id, receipt, timer or message that the call uses up; null for none
     */
    @SuppressWarnings("ArrayRecordComponent") // compared only by isSame
    record Input(long term, CallWatch.Kind kind, byte[] key, byte @Nullable [] hiddenRow, byte[] payload) {
        boolean isSame(Input other) {
            return term == other.term
                    && kind == other.kind
                    && Arrays.equals(hiddenRow, other.hiddenRow)
                    && Arrays.equals(payload, other.payload);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // an instance equals only itself
    record Finished(Input input, Recorder partition, byte[] result) {}

    private final Map<ByteBuffer, Finished> byKey = new ConcurrentHashMap<>();
    private final SlowCalls timer;

    FinishedCalls(SlowCalls timer) {
        this.timer = timer;
    }

    void add(Finished call) {
        byKey.put(ByteBuffer.wrap(call.input.key), call);
        timer.schedule(CLAIM_MS, () -> remove(call));
    }

    /** The result that a key has from this term; null if there is none. */
    @Nullable
    Finished of(byte[] key, long term) {
        Finished call = byKey.isEmpty() ? null : byKey.get(ByteBuffer.wrap(key));
        return call != null && call.input.term == term ? call : null;
    }

    void remove(Finished call) {
        if (!byKey.isEmpty()) {
            byKey.remove(ByteBuffer.wrap(call.input.key), call);
        }
    }
}

package io.flotilla.shards.recording;

import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.partition.CallWatch;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The results of one group's detached calls, until their next attempts take them. The key's other calls wait for a
 * short time, because they would change what the call has read. Replay checks such a recording like any other. Thread
 * safe.
 */
final class FinishedCalls {
    /** Callers, relays and timers all repeat a waiting call several times within this time. */
    private static final long CLAIM_MS = 3_000;
    /** A message or a timer that has hung counts as failed, and its next attempt can follow ten minutes later. */
    private static final long KEEP_MS = 11 * 60_000;
    /** Bounds the memory of the results that are kept for that long. */
    private static final int MAX_KEPT = 64;

    /**
     * What all attempts of a call share.
     *
     * @param hiddenRow the request id, receipt, timer or message that the call uses up; null for none
     * @param session tells the callers of commands without a request id apart; otherwise 0
     * @param redelivery an attempt that has only this message; null if there is none
     */
    @SuppressWarnings("ArrayRecordComponent") // compared only by isSame
    record Input(
            long term,
            CallWatch.Kind kind,
            byte[] key,
            byte @Nullable [] hiddenRow,
            byte[] payload,
            long session,
            @Nullable Delivery redelivery) {
        Input(long term, CallWatch.Kind kind, byte[] key, byte[] hiddenRow, byte[] payload) {
            this(term, kind, key, hiddenRow, payload, 0, null);
        }

        boolean isSame(Input other) {
            return term == other.term
                    && kind == other.kind
                    && session == other.session
                    && Arrays.equals(hiddenRow, other.hiddenRow)
                    && Arrays.equals(payload, other.payload);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // an instance equals only itself
    record Finished(Input input, Recorder partition, byte[] result) {}

    private final Map<ByteBuffer, Finished> byKey = new ConcurrentHashMap<>();
    /** The results for which the other calls of their keys wait. */
    private final Map<ByteBuffer, Finished> holding = new ConcurrentHashMap<>();

    private final SlowCalls timer;

    FinishedCalls(SlowCalls timer) {
        this.timer = timer;
    }

    void add(Finished call, long tookMs) {
        ByteBuffer key = ByteBuffer.wrap(call.input.key);
        boolean hasHung = tookMs >= SlowCalls.HUNG_MS;
        if (hasHung && call.input.hiddenRow == null) {
            return; // its caller has got a failure, and without a request id an equal command is another call
        }
        boolean isRetriedLate = hasHung && call.input.kind != CallWatch.Kind.COMMAND;
        holding.put(key, call);
        byKey.put(key, call);
        timer.schedule(CLAIM_MS, () -> {
            if (holding.remove(key, call) && isRetriedLate && byKey.size() <= MAX_KEPT) {
                WeakReference<Finished> kept = new WeakReference<>(call); // the timer must not retain a claimed result
                timer.schedule(KEEP_MS, removalOf(key, kept));
            } else {
                byKey.remove(key, call);
            }
        });
    }

    private Runnable removalOf(ByteBuffer key, WeakReference<Finished> kept) {
        return () -> byKey.computeIfPresent(key, (any, call) -> call.equals(kept.get()) ? null : call);
    }

    /** Whether the key's calls must wait until a result from this term is taken. */
    boolean holds(byte[] key, long term) {
        Finished call = holding.isEmpty() ? null : holding.get(ByteBuffer.wrap(key));
        return call != null && call.input.term == term;
    }

    /** The result that a key has from this term; null if there is none. */
    @Nullable
    Finished of(byte[] key, long term) {
        Finished call = byKey.isEmpty() ? null : byKey.get(ByteBuffer.wrap(key));
        return call != null && call.input.term == term ? call : null;
    }

    void remove(Finished call) {
        holding.remove(ByteBuffer.wrap(call.input.key), call);
        byKey.remove(ByteBuffer.wrap(call.input.key), call);
    }
}

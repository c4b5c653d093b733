package io.flotilla.shards.recording;

import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.partition.CallWatch;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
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
    private static final long MAX_KEPT_BYTES = 32 << 20;
    /** A command with a request id runs again after this time, because its result has the date of its run. */
    private static final long COMMAND_MS = 60_000;

    /**
     * What all attempts of a call share.
     *
     * @param hiddenRow the request id, receipt, timer or message that the call uses up; null for none
     * @param session of a command; otherwise 0. It tells the callers of commands without a request id apart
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
                    && (session == other.session || hiddenRow != null)
                    && Arrays.equals(hiddenRow, other.hiddenRow)
                    && Arrays.equals(payload, other.payload);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // an instance equals only itself
    record Finished(Input input, Recorder partition, byte[] result) {}

    /** @param awaitedMs must not grow, or an equal command that comes late would count as a slow repetition */
    private record Kept(Finished call, long sinceMs, long sinceIdleMs, long awaitedMs) {}

    private final Map<ByteBuffer, Kept> byKey = new ConcurrentHashMap<>();
    private final SlowCalls timer;
    private final LongSupplier clockMs;
    private final KeyTurns turns;
    private final RefusedCommands refused;

    FinishedCalls(SlowCalls timer, LongSupplier clockMs, KeyTurns turns, RefusedCommands refused) {
        this.timer = timer;
        this.clockMs = clockMs;
        this.turns = turns;
        this.refused = refused;
    }

    void add(Finished call, long tookMs) {
        ByteBuffer key = ByteBuffer.wrap(call.input.key);
        boolean hasHung = tookMs >= SlowCalls.HUNG_MS;
        if (hasHung && call.input.hiddenRow == null) {
            return; // its caller has got a failure, and without a request id an equal command is another call
        }
        boolean isRetriedLate = hasHung || call.input.kind == CallWatch.Kind.COMMAND;
        Kept kept = new Kept(call, clockMs.getAsLong(), turns.idleMs(), refused.repeatsWithinMs(call.input.session));
        byKey.put(key, kept);
        timer.schedule(CLAIM_MS, () -> {
            if (isRetriedLate && kept.equals(validOf(call.input.key, call.input.term)) && hasSpace()) {
                // The timer must not retain a claimed result.
                timer.schedule(KEEP_MS, removalOf(key, new WeakReference<>(kept)));
            } else {
                byKey.remove(key, kept);
            }
        });
    }

    private boolean hasSpace() {
        return byKey.values().stream()
                        .mapToLong(kept -> kept.call.partition.heapBytes())
                        .sum()
                <= MAX_KEPT_BYTES;
    }

    private Runnable removalOf(ByteBuffer key, WeakReference<Kept> kept) {
        return () -> byKey.computeIfPresent(key, (any, call) -> call.equals(kept.get()) ? null : call);
    }

    /** Whether the key's calls must wait until a result from this term is taken. */
    boolean holds(byte[] key, long term) {
        Kept kept = validOf(key, term);
        return kept != null && clockMs.getAsLong() - kept.sinceMs < CLAIM_MS && isAwaited(kept);
    }

    /** The result that a key has from this term; null if there is none. */
    @Nullable
    Finished of(byte[] key, long term) {
        Kept kept = validOf(key, term);
        return kept == null ? null : kept.call;
    }

    void remove(Finished call) {
        byKey.computeIfPresent(ByteBuffer.wrap(call.input.key), (any, kept) -> kept.call.equals(call) ? null : kept);
    }

    private @Nullable Kept validOf(byte[] key, long term) {
        Kept kept = byKey.isEmpty() ? null : byKey.get(ByteBuffer.wrap(key));
        if (kept == null || kept.call.input.term != term) {
            return null;
        }
        Input input = kept.call.input;
        boolean isStale = input.kind == CallWatch.Kind.COMMAND && turns.idleMs() - kept.sinceIdleMs >= COMMAND_MS;
        if (isStale || (input.hiddenRow == null && !isAwaited(kept))) {
            remove(kept.call);
            return null;
        }
        return kept;
    }

    /** The time in other keys' handlers does not count, because the repetition may be queued behind them. */
    private boolean isAwaited(Kept kept) {
        return kept.call.input.kind != CallWatch.Kind.COMMAND
                || turns.idleMs() - kept.sinceIdleMs
                        < Math.min(kept.awaitedMs, refused.repeatsWithinMs(kept.call.input.session));
    }
}

package io.flotilla.shards.recording;

import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a session's commands for a key in order around a slow handler. Once one is refused, so are all that were sent
 * before their caller had seen the refusals. Its router then repeats the oldest one first. Only the owner of the {@link
 * Preparer} uses it, except for {@link #repeatsWithinMs}.
 */
final class RefusedCommands {
    private static final long MIN_REPEAT_MS = 150;
    private static final long MAX_REPEAT_MS = 3_000;
    /** No command is on its way for this long without a fault. */
    private static final long FORGET_MS = 10_000;

    private static final int MAX_ENTRIES = 16_384;
    private static final byte[] NONE = {};

    private record Caller(long session, ByteBuffer key) {}

    /**
     * A refused command whose repetition may always pass. Several routers can share a session, and their attempts
     * could otherwise overlap for ever.
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Awaited(long sequence, byte[] digest, long sinceMs) {}

    private record Refusals(Awaited awaited, long lastSequence, long lastMs) {}

    private final LongSupplier clockMs;
    /** In the order of their last refusals. */
    private final Map<Caller, Refusals> byCaller = new LinkedHashMap<>();

    /** By session: the time from a refusal to its repetition, when that was last seen. */
    private final Map<Long, Long> gapsMs = new ConcurrentHashMap<>();

    RefusedCommands(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** A caller that has not repeated its command within this time has given up. */
    long repeatsWithinMs(long session) {
        return Math.max(MIN_REPEAT_MS, Math.min(MAX_REPEAT_MS, 2 * gapsMs.getOrDefault(session, MAX_REPEAT_MS)));
    }

    /** The longest {@link #repeatsWithinMs} of the callers that wait for a key; 0 if none does. */
    long awaitedForMs(byte[] key) {
        return byCaller.entrySet().stream()
                .filter(each -> each.getKey().key.equals(ByteBuffer.wrap(key)))
                .filter(each -> clockMs.getAsLong() - each.getValue().lastMs < repeatsWithinMs(each.getKey().session))
                .mapToLong(each -> repeatsWithinMs(each.getKey().session))
                .reduce(0, Math::max);
    }

    /** Call it only for a command that {@link #tryTake} has let pass. */
    void add(Preparation.@Nullable Position position, byte[] key, byte[] payload) {
        if (position != null && byCaller.size() < MAX_ENTRIES) {
            refuse(position, key, new Awaited(position.sequence(), RowKeys.sha256(payload), clockMs.getAsLong()));
        }
    }

    /** Returns false if the command must be refused, because an earlier one was. */
    boolean tryTake(Preparation.@Nullable Position position, byte[] key, byte[] payload) {
        if (byCaller.isEmpty() || position == null) {
            return true;
        }
        long nowMs = clockMs.getAsLong();
        forgetBefore(nowMs - FORGET_MS);
        Caller caller = new Caller(position.session(), ByteBuffer.wrap(key));
        Refusals refusals = byCaller.get(caller);
        if (refusals == null) {
            return true;
        }
        Awaited awaited = refusals.awaited;
        byte[] digest = RowKeys.sha256(payload);
        boolean isRepetition = position.lowestUnanswered() > awaited.sequence && Arrays.equals(awaited.digest, digest);
        if (isRepetition) {
            if (gapsMs.size() >= MAX_ENTRIES) {
                gapsMs.clear();
            }
            gapsMs.put(position.session(), nowMs - awaited.sinceMs);
        }
        if (position.lowestUnanswered() > refusals.lastSequence) {
            byCaller.remove(caller);
            return true;
        } else if (isRepetition) {
            byCaller.put(caller, new Refusals(new Awaited(0, NONE, nowMs), refusals.lastSequence, refusals.lastMs));
            return true;
        }
        boolean isAwaited = awaited.digest.length > 0 && nowMs - awaited.sinceMs < repeatsWithinMs(position.session());
        refuse(position, key, isAwaited ? awaited : new Awaited(position.sequence(), digest, nowMs));
        return false;
    }

    void clear() {
        byCaller.clear();
        gapsMs.clear();
    }

    private void refuse(Preparation.Position position, byte[] key, Awaited awaited) {
        Caller caller = new Caller(position.session(), ByteBuffer.wrap(key));
        byCaller.remove(caller);
        byCaller.put(caller, new Refusals(awaited, position.sequence(), clockMs.getAsLong()));
    }

    private void forgetBefore(long ms) {
        for (var oldest = byCaller.values().iterator(); oldest.hasNext() && oldest.next().lastMs < ms; ) {
            oldest.remove();
        }
    }
}

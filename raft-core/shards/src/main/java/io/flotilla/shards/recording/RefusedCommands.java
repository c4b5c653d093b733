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
 * Keeps a session's commands for a key in order around a slow handler. Once one is refused, so are all that were sent
 * before their caller had seen the refusals. Its router then repeats the oldest one first. Only the owner of the {@link
 * Preparer} uses it.
 */
final class RefusedCommands {
    /** A caller that has not repeated its command within this time has given up. */
    private static final long GIVEN_UP_MS = 3_000;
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

    RefusedCommands(LongSupplier clockMs) {
        this.clockMs = clockMs;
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
        if (refusals == null || position.lowestUnanswered() > refusals.lastSequence) {
            byCaller.remove(caller);
            return true;
        }
        Awaited awaited = refusals.awaited;
        byte[] digest = RowKeys.sha256(payload);
        if (position.lowestUnanswered() > awaited.sequence && Arrays.equals(awaited.digest, digest)) {
            byCaller.put(caller, new Refusals(new Awaited(0, NONE, nowMs), refusals.lastSequence, refusals.lastMs));
            return true;
        }
        boolean isAwaited = awaited.digest.length > 0 && nowMs - awaited.sinceMs < GIVEN_UP_MS;
        refuse(position, key, isAwaited ? awaited : new Awaited(position.sequence(), digest, nowMs));
        return false;
    }

    void clear() {
        byCaller.clear();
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

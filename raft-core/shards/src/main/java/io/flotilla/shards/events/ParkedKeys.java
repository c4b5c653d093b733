package io.flotilla.shards.events;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The keys with a failed event, whose events the relay delivers in its retry lane. Not thread safe. */
final class ParkedKeys {
    /** Bounds the memory. Beyond it, a failure holds back the whole group. */
    private static final int MAX_KEYS = 1_000;

    private static final long FIRST_BACKOFF_MS = 100;
    private static final long MAX_BACKOFF_MS = 10_000;

    /** A parked key, and the range of its events that the main lane has skipped. */
    static final class Parked {
        final byte[] key;
        final AtomicInteger blockedInSink = new AtomicInteger();
        final AtomicInteger blockedInHandler = new AtomicInteger();
        byte[] from;
        byte[] last;
        long dueMs;
        int limit = 1;

        /** The failure of its first event; null if that has not failed. */
        SinkCalls.@Nullable Delivered failure;

        String failedId = "";
        long failingSinceMs;
        int failures;

        Parked(byte[] key, byte[] arrival) {
            this.key = key;
            this.from = arrival;
            this.last = arrival;
        }

        void onFailure(String id, SinkCalls.Delivered outcome, long nowMs) {
            if (failure == null || !failedId.equals(id)) {
                failingSinceMs = nowMs;
                failures = 0;
            }
            failure = outcome;
            failedId = id;
            dueMs = nowMs + Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS << Math.min(failures++, Byte.SIZE));
        }
    }

    private final Map<ByteBuffer, Parked> byKey = new LinkedHashMap<>();

    /**
     * The last accepted arrival of each released key, until the main lane has passed it. That lane reads a failed page
     * again, and a repetition could end with an older event, because the later ones are deleted meanwhile.
     */
    private final Map<ByteBuffer, byte[]> acceptedUpTo = new HashMap<>();

    @Nullable
    Parked get(byte[] key) {
        return byKey.isEmpty() ? null : byKey.get(ByteBuffer.wrap(key));
    }

    /** Returns null if too many keys are parked. */
    @Nullable
    Parked park(byte[] key, byte[] arrival) {
        return byKey.size() >= MAX_KEYS
                ? null
                : byKey.computeIfAbsent(ByteBuffer.wrap(key), any -> new Parked(key, arrival));
    }

    /** Returns whether the retry lane has delivered this event, or takes it over because its key is parked. */
    boolean takes(byte[] key, byte[] arrival) {
        byte[] accepted = acceptedUpTo.isEmpty() ? null : acceptedUpTo.get(ByteBuffer.wrap(key));
        if (accepted != null && Arrays.compareUnsigned(arrival, accepted) <= 0) {
            return true;
        }
        Parked parked = get(key);
        if (parked != null && Arrays.compareUnsigned(arrival, parked.last) > 0) {
            parked.last = arrival;
        }
        return parked != null;
    }

    void release(Parked parked) {
        byKey.remove(ByteBuffer.wrap(parked.key));
        acceptedUpTo.put(ByteBuffer.wrap(parked.key), parked.last);
    }

    /** @param position the main lane's position, which never decreases */
    void forgetBefore(byte[] position) {
        acceptedUpTo.values().removeIf(last -> Arrays.compareUnsigned(last, position) < 0);
    }

    /** The warning about these failing keys, if there are any. */
    static List<String> describe(List<Parked> failing) {
        return failing.isEmpty()
                ? List.of()
                : List.of("the events of " + (failing.size() == 1 ? "1 key" : failing.size() + " keys")
                        + " wait, first " + failing.get(0).failedId + ": "
                        + Objects.requireNonNull(failing.get(0).failure).failure()
                        + "; see flotilla events");
    }

    Optional<Parked> nextDue() {
        return byKey.values().stream().min(Comparator.comparingLong(each -> each.dueMs));
    }

    /** The keys whose first event has been failing since the time {@code ms}, or earlier. */
    List<Parked> failingSince(long ms) {
        return byKey.values().stream()
                .filter(each -> each.failure != null && each.failingSinceMs <= ms)
                .toList();
    }
}

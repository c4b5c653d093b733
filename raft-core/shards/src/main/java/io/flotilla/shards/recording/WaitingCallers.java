package io.flotilla.shards.recording;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The sessions whose commands a key has refused after its turn, in the order of their first refusals. Their repetitions
 * would otherwise race, and some would always lose. Only the owner of the {@link Preparer} uses it.
 */
final class WaitingCallers {
    /** So many of the first may run in any order, so that the key need not wait for one repetition. */
    private static final int FRONT = 4;

    /** By key, and then by session: when the session loses its place. */
    private final Map<ByteBuffer, Map<Long, Long>> untilMs = new HashMap<>();

    /** Adds a session at the end, or renews its place. */
    void add(byte[] key, long session, long nowMs, long forMs) {
        untilMs.values().removeIf(line -> line.values().stream().allMatch(endMs -> endMs <= nowMs));
        untilMs.computeIfAbsent(ByteBuffer.wrap(key), any -> new LinkedHashMap<>())
                .put(session, nowMs + forMs);
    }

    /** Returns whether the session is near the front. It then leaves the line. */
    boolean tryTake(byte[] key, long session, long nowMs) {
        Map<Long, Long> line = untilMs.isEmpty() ? null : untilMs.get(ByteBuffer.wrap(key));
        if (line == null) {
            return true;
        }
        line.values().removeIf(endMs -> endMs <= nowMs);
        if (line.size() >= FRONT && line.keySet().stream().limit(FRONT).noneMatch(each -> each == session)) {
            return false;
        }
        line.remove(session);
        if (line.isEmpty()) {
            untilMs.remove(ByteBuffer.wrap(key));
        }
        return true;
    }
}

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

    private static final class Place {
        long endMs;
        /** Whether a later session has run before this one. */
        boolean passed;
        /** Whether it has repeated its command since then, so that the key waits for no caller that has given up. */
        boolean overdue;
    }

    /** By key, and then by session. */
    private final Map<ByteBuffer, Map<Long, Place>> lines = new HashMap<>();

    /** Adds a session at the end, or renews its place. */
    void add(byte[] key, long session, long nowMs, long forMs) {
        lines.values().removeIf(line -> line.values().stream().allMatch(place -> place.endMs <= nowMs));
        Place place = lines.computeIfAbsent(ByteBuffer.wrap(key), _ -> new LinkedHashMap<>())
                .computeIfAbsent(session, _ -> new Place());
        place.endMs = nowMs + forMs;
        place.overdue = place.passed;
    }

    /** Returns whether the session is near the front, and passes no overdue first one. It then leaves the line. */
    boolean tryTake(byte[] key, long session, long nowMs) {
        Map<Long, Place> line = lines.isEmpty() ? null : lines.get(ByteBuffer.wrap(key));
        if (line == null) {
            return true;
        }
        line.values().removeIf(place -> place.endMs <= nowMs);
        int front = line.values().stream().limit(1).anyMatch(first -> first.overdue) ? 1 : FRONT;
        if (line.size() >= front && line.keySet().stream().limit(front).noneMatch(each -> each == session)) {
            return false;
        }
        line.entrySet().stream()
                .takeWhile(each -> each.getKey() != session)
                .forEach(each -> each.getValue().passed = true);
        line.remove(session);
        if (line.isEmpty()) {
            lines.remove(ByteBuffer.wrap(key));
        }
        return true;
    }
}

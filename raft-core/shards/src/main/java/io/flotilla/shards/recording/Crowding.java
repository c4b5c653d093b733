package io.flotilla.shards.recording;

import io.flotilla.config.EngineConfig;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects that the long changes of several keys fill a group, or the threads that a server's groups share. A detached
 * call counts with the time that it would have taken in place, so that detaching does not end this state. Thread safe.
 */
final class Crowding {
    private static final long WINDOW_MS = 500;
    /** A thread is full if long calls need this much of a window. */
    private static final long FULL_MS = 350;
    /** The least part of other keys than each thread's busiest. A single key needs no detaching: it takes turns. */
    private static final long OTHERS_MS = 150;

    private static final long LASTS_MS = 2_000;
    private static final long ALL_GROUPS = -1;

    private record Cost(long group, ByteBuffer key, long ms, long atMs) {}

    private final ArrayDeque<Cost> window = new ArrayDeque<>();
    private final Map<Long, Long> untilMs = new HashMap<>();

    synchronized void add(RunningCall call, long costMs, long nowMs) {
        window.add(new Cost(call.group, ByteBuffer.wrap(call.key), costMs, nowMs));
        window.removeIf(cost -> nowMs - cost.atMs >= WINDOW_MS);
        untilMs.values().removeIf(endMs -> endMs <= nowMs);
        check(call.group, 1, nowMs);
        check(ALL_GROUPS, EngineConfig.DEFAULT.applyWorkers(), nowMs);
    }

    synchronized boolean isCrowded(long group, long nowMs) {
        return nowMs < Math.max(untilMs.getOrDefault(group, nowMs), untilMs.getOrDefault(ALL_GROUPS, nowMs));
    }

    private void check(long group, int threads, long nowMs) {
        Map<ByteBuffer, Long> msByKey = new HashMap<>();
        window.stream()
                .filter(cost -> group == ALL_GROUPS || cost.group == group)
                .forEach(cost -> msByKey.merge(cost.key, cost.ms, Long::sum));
        long allMs = msByKey.values().stream().reduce(0L, Long::sum);
        long othersMs = msByKey.values().stream()
                .sorted(Comparator.reverseOrder())
                .skip(threads)
                .reduce(0L, Long::sum);
        if (allMs >= threads * FULL_MS && othersMs >= OTHERS_MS) {
            untilMs.put(group, nowMs + LASTS_MS);
        }
    }
}

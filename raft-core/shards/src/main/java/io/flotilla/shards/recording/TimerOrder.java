package io.flotilla.shards.recording;

import io.flotilla.shards.timers.RecordedTimers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Orders the due timers of different keys while slow timers end one entry after another. Each of those costs the group
 * its time until it is detached, so a healthy key must not queue behind all of them. The timers of one key keep their
 * order. Only the owner of the {@link Preparer} uses it.
 */
final class TimerOrder {
    private final SlowCalls slowCalls;
    private final FinishedCalls finished;
    /** The entries in a row that a slow timer has ended. */
    private int slowEntries;

    TimerOrder(SlowCalls slowCalls, FinishedCalls finished) {
        this.slowCalls = slowCalls;
        this.finished = finished;
    }

    void onEntry(boolean endedBySlowTimer) {
        slowEntries = endedBySlowTimer ? slowEntries + 1 : 0;
    }

    /**
     * Results that are ready come first, and keys that were slow last. The others are taken from both ends in turns,
     * because slow timers tend to be due together.
     */
    List<RecordedTimers.Due> arrange(List<RecordedTimers.Due> due, long term) {
        if (slowEntries == 0) {
            return due;
        }
        Map<ByteBuffer, Key> byKey = new LinkedHashMap<>();
        for (RecordedTimers.Due timer : due) {
            byKey.computeIfAbsent(
                            ByteBuffer.wrap(timer.key()), any -> new Key(rankOf(timer.key(), term), new ArrayList<>()))
                    .timers
                    .add(timer);
        }
        List<Key> keys = new ArrayList<>(byKey.values());
        if (slowEntries % 2 == 1) {
            Collections.reverse(keys);
        }
        keys.sort(Comparator.comparingInt(Key::rank));
        return keys.stream().flatMap(key -> key.timers.stream()).toList();
    }

    private int rankOf(byte[] key, long term) {
        return finished.holds(key, term) ? 0 : slowCalls.hadSlowChange(key) ? 2 : 1;
    }

    private record Key(int rank, List<RecordedTimers.Due> timers) {}
}

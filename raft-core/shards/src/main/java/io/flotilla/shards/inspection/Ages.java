package io.flotilla.shards.inspection;

import io.flotilla.statemachine.Command;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells how long rows have waited, by this replica's clock. No age is stored, so each is a lower bound: it starts again
 * when the row moves, and when the replica starts. Thread safe.
 */
public final class Ages {
    private static final long MARK_EVERY_MS = 1_000;
    private static final int MAX_MARKS = 256;

    /** By index: a time at which that entry was already applied. */
    private final TreeMap<Long, Long> marks = new TreeMap<>();

    private final LongSupplier clockMs;
    private final long startMs;
    private long newestMarkBeganMs;

    /** Group time minus the local clock; null before the first entry with a time. */
    private @Nullable Long offsetMs;

    private long term;

    public Ages(LongSupplier clockMs) {
        this.clockMs = clockMs;
        this.startMs = clockMs.getAsLong();
    }

    /** @param queued whether the entry has stored an event or a message */
    public synchronized void onApplied(Command entry, boolean queued) {
        long nowMs = clockMs.getAsLong();
        if (entry.timeMs() > 0) {
            // An entry is applied after its timestamp, so the largest offset is the most accurate.
            offsetMs = offsetMs == null || term != entry.term()
                    ? entry.timeMs() - nowMs
                    : Math.max(offsetMs, entry.timeMs() - nowMs);
            term = entry.term();
        }
        if (!queued) {
            return;
        }
        if (marks.isEmpty()) {
            marks.put(entry.index() - 1, startMs);
            newestMarkBeganMs = nowMs;
        } else if (nowMs - newestMarkBeganMs < MARK_EVERY_MS) {
            marks.pollLastEntry();
        } else {
            newestMarkBeganMs = nowMs;
        }
        marks.put(entry.index(), nowMs);
        if (marks.size() > MAX_MARKS) {
            dropLeastUseful(nowMs);
        }
    }

    /** The time since the entry with this index has stored a row. */
    public synchronized long sinceMs(long index) {
        Map.Entry<Long, Long> mark = marks.ceilingEntry(index);
        return marks.isEmpty()
                ? clockMs.getAsLong() - startMs
                : mark == null ? 0 : clockMs.getAsLong() - mark.getValue();
    }

    /** By how much group time has passed a deadline; negative before it. Null while group time is not known. */
    public synchronized @Nullable Long pastMs(long deadlineMs) {
        return offsetMs == null ? null : clockMs.getAsLong() + offsetMs - deadlineMs;
    }

    /** Drops one mark, chosen to keep the relative error of the ages small. */
    private void dropLeastUseful(long nowMs) {
        long dropped = marks.firstKey();
        double least = Double.MAX_VALUE;
        Map.Entry<Long, Long> before = null;
        for (Map.Entry<Long, Long> mark : marks.entrySet()) {
            double error =
                    before == null ? least : (mark.getValue() - before.getValue()) / (nowMs - before.getValue() + 1.0);
            if (before != null && error < least) {
                least = error;
                dropped = before.getKey();
            }
            before = mark;
        }
        marks.remove(dropped);
    }
}

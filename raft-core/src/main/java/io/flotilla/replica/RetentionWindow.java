package io.flotilla.replica;

import java.util.ArrayDeque;
import org.agrona.collections.LongArrayList;

/**
 * Finds the start of the newest {@link io.flotilla.config.GroupConfig#retainLogBytes} of the applied log. It counts
 * bytes per segment, and releases whole segments. Owned by the step worker.
 */
final class RetentionWindow {
    private static final int SEGMENTS = 8;

    private static final class Segment {
        long lastIndex;
        long bytes;
    }

    private final long retainBytes;
    /** Oldest first. Only the first segment can be outside the window. */
    private final ArrayDeque<Segment> segments = new ArrayDeque<>(2);
    /** The total size of all segments but the first. */
    private long bytesAfterFirst;

    /** @param stored the result of {@link #toPairs} before a restart; empty for none */
    RetentionWindow(long retainBytes, long[] stored) {
        this.retainBytes = retainBytes;
        for (int i = 0; i < stored.length; i += 2) {
            add(stored[i], stored[i + 1]);
        }
    }

    /** Counts an applied block, unless it was counted before a restart. */
    void add(long lastIndex, long bytes) {
        Segment last = segments.peekLast();
        if (last != null && lastIndex <= last.lastIndex) {
            return;
        }
        if (last == null || last.bytes > retainBytes / SEGMENTS) {
            last = new Segment();
            segments.add(last);
        }
        last.lastIndex = lastIndex;
        last.bytes += bytes;
        bytesAfterFirst += segments.size() > 1 ? bytes : 0;
        dropOldSegments();
    }

    /** Drops the first segment while the second is also outside the window. */
    private void dropOldSegments() {
        Segment first = segments.removeFirst();
        while (!segments.isEmpty() && bytesAfterFirst - segments.getFirst().bytes >= retainBytes) {
            first = segments.removeFirst();
            bytesAfterFirst -= first.bytes;
        }
        segments.addFirst(first);
    }

    /** The last index outside the window; 0 for none. */
    long compactionIndex() {
        return bytesAfterFirst >= retainBytes ? segments.getFirst().lastIndex : 0;
    }

    /** The last index and the size of each segment. */
    long[] toPairs() {
        LongArrayList pairs = new LongArrayList();
        for (Segment segment : segments) {
            pairs.addLong(segment.lastIndex);
            pairs.addLong(segment.bytes);
        }
        return pairs.toLongArray();
    }
}

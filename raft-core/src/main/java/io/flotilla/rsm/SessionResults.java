package io.flotilla.rsm;

import io.flotilla.ProposalResult;
import io.flotilla.config.Limits;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of the results of session commands, to answer duplicates. It is local to a replica and never decides
 * whether a command runs. Owned by the thread that applies entries.
 */
final class SessionResults {
    private static final long MAX_BYTES = 4L << 20;
    private static final long MIN_SWEEP_BYTES = 4L << 10;
    private static final int OVERHEAD_BYTES = 64;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Cached(long sessionId, long sequence, long index, long term, long value, byte @Nullable [] data) {
        long bytes() {
            return OVERHEAD_BYTES + (data == null ? 0L : data.length);
        }
    }

    private final SessionTable table;
    /** In log order. Duplicates are rare and recent, so a scan from the end is enough. */
    private final ArrayDeque<Cached> results = new ArrayDeque<>();

    private long bytes;
    private long sweepAtBytes = MIN_SWEEP_BYTES;

    SessionResults(SessionTable table) {
        this.table = table;
    }

    void add(long sessionId, long sequence, long index, long term, long value, byte @Nullable [] data) {
        if (data != null && data.length > Limits.MAX_FRAME_BYTES) {
            return;
        }
        Cached cached = new Cached(sessionId, sequence, index, term, value, data == null ? null : data.clone());
        results.addLast(cached);
        bytes += cached.bytes();
        if (bytes > sweepAtBytes) {
            sweep();
        }
    }

    /** Drops the results that clients have confirmed, then the oldest ones. */
    private void sweep() {
        for (int left = results.size(); left > 0; left--) {
            Cached cached = results.removeFirst();
            if (table.isNeeded(cached.sessionId, cached.sequence)) {
                results.addLast(cached);
            } else {
                bytes -= cached.bytes();
            }
        }
        while (bytes > MAX_BYTES / 2) {
            bytes -= results.removeFirst().bytes();
        }
        sweepAtBytes = Math.max(MIN_SWEEP_BYTES, 2 * bytes);
    }

    @Nullable
    ProposalResult find(long sessionId, long sequence) {
        for (Iterator<Cached> all = results.descendingIterator(); all.hasNext(); ) {
            Cached cached = all.next();
            if (cached.sessionId == sessionId && cached.sequence == sequence) {
                return new ProposalResult(
                        cached.index, cached.term, cached.value, cached.data == null ? null : cached.data.clone());
            }
        }
        return null;
    }
}

package io.flotilla.rsm;

import io.flotilla.ProposalResult;
import io.flotilla.config.Limits;
import java.util.Arrays;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of the results of session commands, to answer duplicates. It is local to a replica and never decides
 * whether a command runs. Owned by the thread that applies entries.
 */
final class SessionResults {
    private static final long MAX_BYTES = 4L << 20;
    private static final long MIN_SWEEP_BYTES = 4L << 10;
    private static final int MIN_CAPACITY = 16;
    private static final int SHRINK_FACTOR = 32;
    private static final int OVERHEAD_BYTES = 64;

    private static final int SESSION = 0;
    private static final int SEQUENCE = 1;
    private static final int INDEX = 2;
    private static final int TERM = 3;
    private static final int VALUE = 4;
    private static final int FIELDS = 5;

    private final SessionTable table;

    /** One row per result, in log order. Every replica adds one per command, so rows are not objects. */
    private long[] rows = {};

    private byte[] @Nullable [] rowData = {};
    private int size;
    private long bytes;
    private long sweepAtBytes = MIN_SWEEP_BYTES;

    SessionResults(SessionTable table) {
        this.table = table;
    }

    void add(long sessionId, long sequence, long index, long term, long value, byte @Nullable [] data) {
        if (data != null && data.length > Limits.MAX_FRAME_BYTES) {
            return;
        }
        if (size == rowData.length || bytes > sweepAtBytes) {
            sweep();
        }
        int row = size * FIELDS;
        rows[row + SESSION] = sessionId;
        rows[row + SEQUENCE] = sequence;
        rows[row + INDEX] = index;
        rows[row + TERM] = term;
        rows[row + VALUE] = value;
        rowData[size] = data == null ? null : data.clone();
        bytes += bytesOf(size++);
    }

    /** Drops the results that clients have confirmed, then the oldest ones, and leaves at least half the rows free. */
    private void sweep() {
        removeIf(i -> !table.isNeeded(rows[i * FIELDS + SESSION], rows[i * FIELDS + SEQUENCE]));
        if (bytes > MAX_BYTES / 2) {
            removeIf(i -> bytes > MAX_BYTES / 2);
        }
        sweepAtBytes = Math.max(MIN_SWEEP_BYTES, 2 * bytes);
        int needed = Math.max(MIN_CAPACITY, 2 * size);
        if (rowData.length < needed || rowData.length > SHRINK_FACTOR * needed) {
            rows = Arrays.copyOf(rows, needed * FIELDS);
            rowData = Arrays.copyOf(rowData, needed);
        }
    }

    private void removeIf(IntPredicate condition) {
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (condition.test(i)) {
                bytes -= bytesOf(i);
            } else {
                System.arraycopy(rows, i * FIELDS, rows, kept * FIELDS, FIELDS);
                rowData[kept++] = rowData[i];
            }
        }
        Arrays.fill(rowData, kept, size, null);
        size = kept;
    }

    private long bytesOf(int i) {
        byte[] data = rowData[i];
        return OVERHEAD_BYTES + (data == null ? 0L : data.length);
    }

    /** Duplicates are rare and recent, so a scan from the end is enough. */
    @Nullable
    ProposalResult find(long sessionId, long sequence) {
        for (int i = size - 1; i >= 0; i--) {
            int row = i * FIELDS;
            if (rows[row + SESSION] == sessionId && rows[row + SEQUENCE] == sequence) {
                byte[] data = rowData[i];
                return new ProposalResult(
                        rows[row + INDEX], rows[row + TERM], rows[row + VALUE], data == null ? null : data.clone());
            }
        }
        return null;
    }
}

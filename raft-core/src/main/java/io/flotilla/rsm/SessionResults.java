package io.flotilla.rsm;

import io.flotilla.ProposalResult;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.MemoryBudget;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of the results of session commands, to answer duplicates. It is local to a replica and never decides
 * whether a command runs. Owned by the thread that applies entries.
 */
final class SessionResults {
    static final long MAX_BYTES = 4L << 20;

    /**
     * Each replica may cache this many bytes of result data outside the host's budget, so that other groups cannot
     * displace it.
     */
    private static final long OWN_DATA_BYTES = 4L << 10;

    /** Likewise for rows. */
    private static final int OWN_ROWS = 64;

    /** The heap that a row takes, used or not, including the header of its data. */
    private static final int ROW_BYTES = 72;

    private static final long MIN_SWEEP_BYTES = 4L << 10;
    private static final int MIN_CAPACITY = 16;
    private static final int SHRINK_FACTOR = 32;
    private static final int OVERHEAD_BYTES = 64;

    private static final int SESSION = 0;
    private static final int SEQUENCE = 1;
    private static final int INDEX = 2;
    private static final int TERM = 3;
    private static final int VALUE = 4;
    /** 0 for one result. Otherwise the data has the values of this many commands, and the row names the last. */
    private static final int RUN_LENGTH = 5;

    private static final int FIELDS = 6;

    private final SessionTable table;
    private final MemoryBudget memory;

    /**
     * One row of {@link #FIELDS} longs per result, in log order. Rows are not objects, because every replica adds a
     * row for each command.
     */
    private long[] rows = {};

    private byte[] @Nullable [] rowData = {};
    private int size;
    private long bytes;
    private long dataBytes;
    private long sweepAtBytes = MIN_SWEEP_BYTES;
    /** The bytes reserved from {@link #memory}. Changed under the lock, because any thread may call {@link #close}. */
    private volatile long chargedBytes;

    private boolean closed;

    SessionResults(SessionTable table, MemoryBudget memory) {
        this.memory = memory;
        this.table = table;
    }

    void add(long sessionId, long sequence, long index, long term, long value, byte @Nullable [] data) {
        if (tryMakeRoom(data)) {
            addRow(sessionId, sequence, index, term, value, 0, data == null ? null : data.clone());
        }
    }

    /**
     * Caches the results of consecutive commands in one row, unless that finds no memory.
     *
     * @param values see {@link BlockCommands#valuesWithoutData}; retained
     */
    boolean tryAddRun(long sessionId, long lastSequence, long lastIndex, long term, byte[] values) {
        if (size == rowData.length || bytes > sweepAtBytes) {
            evictResults();
        }
        boolean fits = tryResizeReservation(dataBytes + values.length);
        if (fits) {
            addRow(sessionId, lastSequence, lastIndex, term, 0, values.length / Long.BYTES, values);
        }
        return fits;
    }

    private boolean tryMakeRoom(byte @Nullable [] data) {
        if (data != null && data.length > Limits.MAX_FRAME_BYTES) {
            return false;
        }
        if (size == rowData.length || bytes > sweepAtBytes) {
            evictResults();
            tryResizeReservation(dataBytes);
        }
        return data == null || reserveOrEvict(data.length);
    }

    private void addRow(
            long sessionId, long sequence, long index, long term, long value, int runLength, byte @Nullable [] data) {
        int row = size * FIELDS;
        rows[row + SESSION] = sessionId;
        rows[row + SEQUENCE] = sequence;
        rows[row + INDEX] = index;
        rows[row + TERM] = term;
        rows[row + VALUE] = value;
        rows[row + RUN_LENGTH] = runLength;
        rowData[size] = data;
        dataBytes += bytesOf(size) - OVERHEAD_BYTES;
        bytes += bytesOf(size++);
    }

    /** Reserves memory for new data. If the host has none left, evicts this replica's oldest data. */
    private boolean reserveOrEvict(int length) {
        if (tryResizeReservation(dataBytes + length)) {
            return true;
        }
        evictResults();
        long most = chargedBytes - chargeForRows(rowData.length) + OWN_DATA_BYTES - length;
        if (most >= 0) {
            removeIf(i -> rowData[i] != null && dataBytes > most);
        }
        return tryResizeReservation(dataBytes + length);
    }

    /**
     * Adjusts the reservation in the host's budget to cover {@code length} bytes of data. Returns false if the budget
     * is too small.
     */
    private boolean tryResizeReservation(long length) {
        return tryResizeReservation(rowData.length, length);
    }

    private boolean tryResizeReservation(int capacity, long length) {
        long wanted = chargeForRows(capacity) + Math.max(0, length - OWN_DATA_BYTES);
        if (wanted == chargedBytes) {
            return true;
        }
        synchronized (this) {
            if (closed || (wanted > chargedBytes && !memory.tryReserve(wanted - chargedBytes))) {
                return false;
            }
            memory.release(Math.max(0, chargedBytes - wanted));
            chargedBytes = wanted;
            return true;
        }
    }

    private static long chargeForRows(int capacity) {
        return (long) ROW_BYTES * Math.max(0, capacity - OWN_ROWS);
    }

    /** Releases to the host's budget the memory of result data that no session needs any more. */
    void releaseUnneeded() {
        if (chargedBytes > chargeForRows(rowData.length)) {
            evictResults();
            tryResizeReservation(dataBytes);
        }
    }

    /**
     * Evicts results before the replica sleeps, if over half of the host's budget is in use. Sleeping replicas
     * thus hold at most half of the budget.
     */
    void shrink() {
        if (chargedBytes == 0) {
            return;
        }
        removeConfirmed();
        if (memory.reservedBytes() > memory.limitBytes() / 2) {
            keepNewest(OWN_ROWS);
            removeIf(i -> rowData[i] != null && dataBytes > OWN_DATA_BYTES);
        }
        resize(size);
        tryResizeReservation(dataBytes);
    }

    /** Releases all reserved memory to the host's budget. Thread safe. */
    synchronized void close() {
        closed = true;
        memory.release(chargedBytes);
        chargedBytes = 0;
    }

    /** Drops the results that clients have confirmed, then the oldest ones, and leaves at least half the rows free. */
    private void evictResults() {
        removeConfirmed();
        if (bytes > MAX_BYTES / 2) {
            removeIf(i -> bytes > MAX_BYTES / 2);
        }
        sweepAtBytes = Math.max(MIN_SWEEP_BYTES, 2 * bytes);
        int needed = Math.max(MIN_CAPACITY, 2 * size);
        if (rowData.length < needed && !tryResizeReservation(needed, dataBytes)) {
            needed = Math.max(OWN_ROWS, rowData.length);
            keepNewest(needed / 2);
        }
        if (rowData.length < needed || rowData.length > SHRINK_FACTOR * needed) {
            resize(needed);
        }
    }

    private void removeConfirmed() {
        removeIf(i -> !table.isNeeded(rows[i * FIELDS + SESSION], rows[i * FIELDS + SEQUENCE]));
    }

    private void keepNewest(int count) {
        int dropped = size - count;
        removeIf(i -> i < dropped);
    }

    private void resize(int capacity) {
        rows = Arrays.copyOf(rows, capacity * FIELDS);
        rowData = Arrays.copyOf(rowData, capacity);
    }

    private void removeIf(IntPredicate condition) {
        int kept = 0;
        int runStart = 0;
        for (int i = 0; i < size; i++) {
            if (condition.test(i)) {
                dataBytes -= bytesOf(i) - OVERHEAD_BYTES;
                bytes -= bytesOf(i);
                kept += moveRows(runStart, i, kept);
                runStart = i + 1;
            }
        }
        kept += moveRows(runStart, size, kept);
        Arrays.fill(rowData, kept, size, null);
        size = kept;
    }

    /** Moves the rows {@code [from, to)} to {@code target}, and returns their number. */
    private int moveRows(int from, int to, int target) {
        if (from < to && from != target) {
            System.arraycopy(rows, from * FIELDS, rows, target * FIELDS, (to - from) * FIELDS);
            System.arraycopy(rowData, from, rowData, target, to - from);
        }
        return to - from;
    }

    private long bytesOf(int i) {
        byte[] data = rowData[i];
        return OVERHEAD_BYTES + (data == null ? 0L : data.length);
    }

    /**
     * Returns the cached result of a command; null if there is none. Duplicates are rare and recent, so a scan from
     * the end is enough.
     */
    @Nullable
    ProposalResult find(long sessionId, long sequence) {
        for (int i = size - 1; i >= 0; i--) {
            int row = i * FIELDS;
            long later = rows[row + SEQUENCE] - sequence;
            byte[] data = rowData[i];
            if (rows[row + SESSION] == sessionId && data != null && later >= 0 && later < rows[row + RUN_LENGTH]) {
                long value = ByteBuffer.wrap(data).getLong(data.length - (int) (later + 1) * Long.BYTES);
                return new ProposalResult(rows[row + INDEX] - later, rows[row + TERM], value, null);
            } else if (rows[row + SESSION] == sessionId && later == 0) {
                return new ProposalResult(
                        rows[row + INDEX], rows[row + TERM], rows[row + VALUE], data == null ? null : data.clone());
            }
        }
        return null;
    }
}

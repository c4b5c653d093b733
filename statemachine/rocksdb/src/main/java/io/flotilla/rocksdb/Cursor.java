package io.flotilla.rocksdb;

import io.flotilla.rocksdb.ChangedRows.Row;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Moves in one direction over the stored keys of a view in {@code [low, high)}. It merges the changed rows, as they are
 * at each move, with RocksDB's snapshot.
 */
final class Cursor implements AutoCloseable {
    static final long UNLIMITED = 0;

    /** RocksDB passes this many deleted keys, before the cursor checks whether a changed row comes first anyway. */
    private static final long LOOK_AHEAD_KEYS = 256;

    private final View view;
    private final boolean ascending;
    private final long maxSkipped;
    // The range that is left.
    private byte[] low;
    private byte[] high;

    /** The first changed row in that range, if {@link #searched} is still the view's map. */
    private @Nullable Row nextRow;

    private @Nullable ChangedRows searched;
    private @Nullable StoredCursor stored;
    /** The changed row at which {@link #stored} ends early, if it does. It then serves only one move. */
    private byte @Nullable [] storedEnd;
    /** How often RocksDB has reached its limit of keys to pass. */
    private long failedLookAheads;

    /** Null if the position is that of {@link #stored}. */
    private byte @Nullable [] changedValue;

    /** @param maxSkipped a move that passes more deleted keys fails with the code {@code Incomplete} */
    Cursor(View view, byte[] low, byte[] high, boolean ascending, long maxSkipped) {
        this.view = view;
        this.low = low;
        this.high = high;
        this.ascending = ascending;
        this.maxSkipped = maxSkipped;
    }

    /** Returns the next key, which the caller must not modify; null at the end. */
    byte @Nullable [] next() throws RocksDBException {
        view.requireUsable(); // the database may have closed while a visitor ran
        view.requireAwaited();
        if (storedEnd != null) {
            close();
        } else if (stored != null) {
            stored.endRun();
        }
        for (long skipped = 0; Keys.isBefore(low, high); skipped++) {
            if (maxSkipped != UNLIMITED && skipped > maxSkipped) {
                throw new RocksDBException(new Status(Status.Code.Incomplete, Status.SubCode.None, null));
            }
            Row row = nextRow();
            // No stored key can precede a row at the very start, as the head of a queue is.
            byte[] key = row != null && ascending && Arrays.equals(row.key, low) ? null : nextStored(row != null);
            if (key != null
                    && (row == null || (ascending ? Keys.isBefore(key, row.key) : Keys.isBefore(row.key, key)))) {
                changedValue = null;
                return pass(key);
            }
            if (row == null) {
                break;
            }
            searched = null;
            pass(row.key);
            if (Arrays.equals(row.key, storedEnd)) {
                close();
            }
            if (row.value != null) {
                changedValue = row.value;
                return row.key;
            }
        }
        return null;
    }

    private byte[] pass(byte[] key) {
        if (ascending) {
            low = Keys.after(key);
        } else {
            high = key;
        }
        return key;
    }

    private @Nullable Row nextRow() {
        ChangedRows changed = view.changed();
        if (!changed.equals(searched)) {
            searched = changed;
            nextRow = ascending ? changed.first(low, high) : changed.last(low, high);
        }
        return nextRow;
    }

    /** The first key of the snapshot in the range. It may be null if a changed row comes before it. */
    private byte @Nullable [] nextStored(boolean rowsAhead) throws RocksDBException {
        if (stored == null) {
            long limit = maxSkipped == UNLIMITED && rowsAhead ? lookAheadKeys() : maxSkipped;
            // A scan that exceeds the limit of this cursor continues with an unlimited one, which reports.
            stored = new StoredCursor(view, low, high, ascending, limit, maxSkipped == UNLIMITED);
        }
        try {
            return stored.firstIn(low, high);
        } catch (RocksDBException e) {
            if (maxSkipped != UNLIMITED || !Failures.hasCode(e, Status.Code.Incomplete)) {
                throw e;
            }
        }
        close();
        failedLookAheads++;
        byte[] end = lookAhead();
        storedEnd = end;
        stored = new StoredCursor(
                view,
                end != null && !ascending ? end : low,
                end != null && ascending ? Keys.after(end) : high,
                ascending,
                UNLIMITED,
                true);
        return stored.firstIn(low, high);
    }

    /**
     * Doubles the limit whenever the failures have doubled. A long scan of changed rows thus passes a run once, instead
     * of failing on it at each row. Such a run also consists of those rows themselves, once a write-back has stored
     * them after the view's snapshot.
     */
    private long lookAheadKeys() {
        return LOOK_AHEAD_KEYS * (Long.bitCount(failedLookAheads) == 1 ? failedLookAheads : 1);
    }

    /** The next changed row that exists, or a deleted one if many come first, so that a move passes few of them. */
    private byte @Nullable [] lookAhead() {
        ChangedRows changed = view.changed();
        Row row = nextRow();
        for (long left = LOOK_AHEAD_KEYS; left > 0 && row != null && row.value == null; left--) {
            row = ascending ? changed.first(Keys.after(row.key), high) : changed.last(low, row.key);
        }
        return row == null ? null : row.key;
    }

    /** Returns a copy. Call only after a move has returned a key. */
    byte[] value() {
        return changedValue != null
                ? changedValue.clone()
                : Objects.requireNonNull(stored).value();
    }

    @Override
    public void close() {
        if (stored != null) {
            stored.close();
        }
        stored = null;
        storedEnd = null;
    }
}

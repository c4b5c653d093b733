package io.flotilla.rocksdb;

import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * One scan in ascending order, over stored keys. It begins after its known {@linkplain EmptyStarts empty start}. A new
 * start is remembered only if it has many deleted keys, so that ordinary scans do not displace those of queues.
 */
final class ForwardScan {
    private static final long MANY_DELETED_KEYS = 32;

    /** Receives each key, and returns whether to continue. */
    interface Step {
        boolean visit(byte[] storedKey, Cursor cursor);
    }

    private final View view;
    private final byte[] from;
    private final byte[] to;
    private final Step step;
    private byte @Nullable [] lastVisited;

    ForwardScan(View view, byte[] from, byte[] to, Step step) {
        this.view = view;
        this.from = from;
        this.to = to;
        this.step = step;
    }

    void run() throws RocksDBException {
        byte[] start = view.source.emptyStarts().skip(from, view.version);
        if (view.source.emptyStarts().isKnown(from)) {
            scanAndRemember(start);
            return;
        }
        try {
            scan(start, MANY_DELETED_KEYS);
        } catch (RocksDBException e) {
            if (!Failures.hasCode(e, Status.Code.Incomplete)) {
                throw e;
            }
            if (lastVisited == null) {
                scanAndRemember(start);
            } else {
                scan(Keys.after(lastVisited), Cursor.UNLIMITED);
            }
        }
    }

    private void scan(byte[] start, long maxSkipped) throws RocksDBException {
        if (Keys.isBefore(start, to)) {
            try (Cursor cursor = new Cursor(view, start, to, true, maxSkipped)) {
                visitFrom(cursor.next(), cursor);
            }
        }
    }

    private void scanAndRemember(byte[] start) throws RocksDBException {
        if (Keys.isBefore(start, to)) {
            try (Cursor cursor = new Cursor(view, start, to, true, Cursor.UNLIMITED)) {
                byte[] first;
                try (EmptyStarts.Search search = view.source.emptyStarts().search(from, to, view.version)) {
                    first = cursor.next();
                    search.emptyUntil(first == null ? to : first);
                }
                visitFrom(first, cursor);
            }
        }
    }

    private void visitFrom(byte @Nullable [] first, Cursor cursor) throws RocksDBException {
        for (byte[] key = first; key != null && step.visit(key, cursor); key = cursor.next()) {
            lastVisited = key;
        }
    }
}

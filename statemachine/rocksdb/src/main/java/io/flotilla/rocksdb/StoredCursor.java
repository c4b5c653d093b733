package io.flotilla.rocksdb;

import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * RocksDB's iterator over {@code [low, high)}, which must not be empty. RocksDB knows the bounds, so it passes no
 * deleted keys outside them.
 */
final class StoredCursor implements AutoCloseable {
    private final Slice lowerBound;
    private final Slice upperBound;
    private final boolean ascending;
    private final ReadOptions options;
    private final RocksIterator iterator;
    private final @Nullable SkippedKeys skipped;

    private boolean begun;
    private byte @Nullable [] key;

    /**
     * @param maxSkipped see {@link Cursor}
     * @param reports whether the tombstones that it passes count as garbage
     */
    StoredCursor(View view, byte[] low, byte[] high, boolean ascending, long maxSkipped, boolean reports) {
        StoredState state = view.stored;
        this.lowerBound = new Slice(low);
        this.upperBound = new Slice(high);
        this.ascending = ascending;
        this.options = new ReadOptions(state.reads)
                .setTotalOrderSeek(true) // otherwise a prefix extractor hides keys
                .setIterateLowerBound(lowerBound)
                .setIterateUpperBound(upperBound)
                .setMaxSkippableInternalKeys(maxSkipped);
        this.iterator = state.db.newIterator(options);
        this.skipped = reports ? new SkippedKeys(state.db, view.source.garbage(), low, high) : null;
    }

    /** Moves to the first key in the range, whose start only advances from call to call. Returns null at the end. */
    byte @Nullable [] firstIn(byte[] low, byte[] high) throws RocksDBException {
        if (!begun) {
            begun = true;
            if (ascending) {
                iterator.seek(low);
            } else {
                iterator.seekToLast();
            }
            key = position();
        }
        while (key != null && (ascending ? Keys.isBefore(key, low) : !Keys.isBefore(key, high))) {
            if (ascending) {
                iterator.next();
            } else {
                iterator.prev();
            }
            key = position();
        }
        return key;
    }

    /** See {@link SkippedKeys#endRun}. */
    void endRun() {
        if (skipped != null) {
            skipped.endRun();
        }
    }

    byte[] value() {
        return iterator.value();
    }

    private byte @Nullable [] position() throws RocksDBException {
        iterator.status();
        byte[] found = iterator.isValid() ? iterator.key() : null;
        if (skipped != null) {
            skipped.afterMove(ascending ? key : found, ascending ? found : key);
        }
        return found;
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        lowerBound.close();
        upperBound.close();
        if (skipped != null) {
            skipped.close(); // last, because it needs heap
        }
    }
}

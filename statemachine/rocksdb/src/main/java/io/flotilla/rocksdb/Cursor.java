package io.flotilla.rocksdb;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * An iterator over the stored keys of a view in {@code [low, high)}, which must not be an empty interval. RocksDB knows
 * the bounds, so it passes no deleted keys outside them. Each move returns the key that it reaches, or null at the end.
 */
final class Cursor implements AutoCloseable {
    static final long UNLIMITED = 0;

    private final View view;
    private final Slice low;
    private final Slice high;
    private final ReadOptions options;
    private final RocksIterator iterator;
    /** The view's count at the last move. A write invalidates the position in a batch, so the next move seeks. */
    private long writeCount;

    /** @param maxSkipped a move that passes more deleted keys fails with the code {@code Incomplete} */
    Cursor(View view, byte[] low, byte[] high, long maxSkipped) {
        this.view = view;
        this.low = new Slice(low);
        this.high = new Slice(high);
        this.options = new ReadOptions(view.reads)
                .setTotalOrderSeek(true) // otherwise a prefix extractor hides keys
                .setIterateLowerBound(this.low)
                .setIterateUpperBound(this.high)
                .setMaxSkippableInternalKeys(maxSkipped);
        this.iterator = view.newIterator(options);
    }

    byte @Nullable [] firstFrom(byte[] key) throws RocksDBException {
        iterator.seek(key);
        return position();
    }

    byte @Nullable [] next(byte[] current) throws RocksDBException {
        if (writeCount != view.writeCount()) {
            return firstFrom(Keys.after(current));
        }
        iterator.next();
        return position();
    }

    byte @Nullable [] last() throws RocksDBException {
        iterator.seekToLast();
        return position();
    }

    byte @Nullable [] previous(byte[] current) throws RocksDBException {
        if (writeCount != view.writeCount()) {
            iterator.seekForPrev(current);
            byte[] found = position();
            if (!Arrays.equals(found, current)) {
                return found;
            }
        }
        iterator.prev();
        return position();
    }

    /** Call only after a move has returned a key, and before the next write. */
    byte[] value() {
        return iterator.value();
    }

    /** As {@link #value}, without the copy. */
    int valueLength() {
        return iterator.value(new byte[0]);
    }

    private byte @Nullable [] position() throws RocksDBException {
        writeCount = view.writeCount();
        iterator.status();
        return iterator.isValid() ? iterator.key() : null;
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        low.close();
        high.close();
    }
}

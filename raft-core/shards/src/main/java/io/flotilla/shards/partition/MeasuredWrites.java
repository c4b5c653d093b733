package io.flotilla.shards.partition;

import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.RowKeys;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that the writes to a store take, including those that were undone. The figure depends only on the
 * calls, so all replicas get the same. It decides what an entry does, so it must not change between releases.
 */
public final class MeasuredWrites implements WriteView {
    /** Sees the size of each row that is written to a partition. */
    public interface Listener {
        void onWrite(long hash, long bytes);
    }

    static final int ROW_OVERHEAD_BYTES = 128;

    /** An entry is atomic, so its writes stay on the heap. After this many, the next entry continues. */
    static final long BYTES_PER_ENTRY = 1 << 20;

    private final WriteView store;
    private final Listener listener;
    private final LongConsumer onChange;
    private long bytes;

    /** @param onChange gets the hash of each row of a partition that is written or deleted */
    public MeasuredWrites(WriteView store, Listener listener, LongConsumer onChange) {
        this.onChange = onChange;
        this.store = store;
        this.listener = listener;
    }

    /** Rises with each put and each delete. */
    long bytes() {
        return bytes;
    }

    /** Whether the entry may begin another timer or message. */
    public boolean hasCapacity() {
        return bytes < BYTES_PER_ENTRY;
    }

    @Override
    public void put(byte[] key, byte[] value) {
        store.put(key, value);
        noteChange(key);
        bytes += (long) ROW_OVERHEAD_BYTES + key.length + value.length;
        if (RowKeys.hasHash(key)) {
            listener.onWrite(RowKeys.hashOf(key), (long) key.length + value.length);
        }
    }

    @Override
    public void delete(byte[] key) {
        store.delete(key);
        noteChange(key);
        bytes += (long) ROW_OVERHEAD_BYTES + key.length;
    }

    @Override
    public int deleteRange(byte[] from, byte @Nullable [] to, int limit) {
        int rows = store.deleteRange(from, to, limit);
        noteChange(from);
        bytes += (long) rows * (ROW_OVERHEAD_BYTES + from.length);
        return rows;
    }

    private void noteChange(byte[] key) {
        if (RowKeys.hasHash(key)) {
            onChange.accept(RowKeys.hashOf(key));
        }
    }

    @Override
    public void reclaim(byte[] from, byte @Nullable [] to) {
        store.reclaim(from, to);
    }

    @Override
    public void setSavepoint() {
        store.setSavepoint();
    }

    @Override
    public void rollbackToSavepoint() {
        store.rollbackToSavepoint();
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return store.get(key);
    }

    @Override
    public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        return store.scan(from, to, limit);
    }

    @Override
    public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        store.scan(from, to, visitor);
    }

    @Override
    public void scanBackward(byte[] from, byte @Nullable [] to, Visitor visitor) {
        store.scanBackward(from, to, visitor);
    }
}

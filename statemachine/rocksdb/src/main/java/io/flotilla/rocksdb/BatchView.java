package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** The writes of one batch of commands, on top of the committed state. A database has one at a time. */
final class BatchView extends View implements WriteView {
    private final List<Garbage.Span> deleted = new ArrayList<>();
    private final List<Garbage.Span> requested = new ArrayList<>();
    private ChangedRows changed;
    private boolean committed;

    // The savepoint.
    private ChangedRows savedRows;
    private int savedDeletes;
    private int savedRequests;

    /** @param state from {@link RowCache#retain} */
    BatchView(RowCache cache, RowCache.State state) {
        super(cache, state.stored(), state.version() + 1);
        this.changed = state.changed();
        this.savedRows = changed;
    }

    @Override
    ChangedRows changed() {
        return changed;
    }

    @Override
    public void put(byte[] key, byte[] value) {
        requireUsable();
        Objects.requireNonNull(value, "value");
        byte[] storedKey = Keys.stored(key);
        cache.emptyStarts.beforePut(storedKey, version);
        changed = changed.with(storedKey, value.clone());
    }

    @Override
    public void delete(byte[] key) {
        requireUsable();
        byte[] storedKey = Keys.stored(key);
        int weight = cache.garbage.nextWeight();
        long bytes = weight == 0 ? 0 : weight * sizeOf(storedKey);
        if (bytes > 0) {
            deleted.add(new Garbage.Span(storedKey, storedKey, bytes));
        }
        changed = changed.with(storedKey, null);
    }

    /** A delete needs no read, so one that fails must not fail the batch. */
    private long sizeOf(byte[] storedKey) {
        try {
            int length = stored.db.get(stored.reads, storedKey, new byte[0]);
            return length < 0 ? 0 : (long) storedKey.length + length;
        } catch (RocksDBException e) {
            return 0;
        }
    }

    @Override
    public int deleteRange(byte[] from, byte @Nullable [] to, int limit) {
        long[] bytes = {0};
        List<byte[]> keys = collect(from, to, limit, (key, cursor) -> {
            bytes[0] += (long) key.length + cursor.valueLength();
            return key;
        });
        keys.forEach(key -> changed = changed.with(key, null));
        if (!keys.isEmpty()) {
            deleted.add(new Garbage.Span(keys.get(0), keys.get(keys.size() - 1), bytes[0]));
        }
        return keys.size();
    }

    @Override
    public void reclaim(byte[] from, byte @Nullable [] to) {
        requireUsable();
        Garbage.Span range = new Garbage.Span(Keys.stored(from), Keys.storedBound(to), 0);
        if (Keys.isBefore(range.low(), range.high())) {
            requested.add(range);
        }
    }

    @Override
    public void setSavepoint() {
        requireUsable();
        savedRows = changed;
        savedDeletes = deleted.size();
        savedRequests = requested.size();
    }

    @Override
    public void rollbackToSavepoint() {
        requireUsable();
        if (!changed.equals(savedRows)) {
            cache.emptyStarts.forget(version);
            changed = savedRows;
        }
        deleted.subList(savedDeletes, deleted.size()).clear();
        requested.subList(savedRequests, requested.size()).clear();
    }

    /** Makes the writes and {@code progress} visible atomically. The view cannot be used afterwards. */
    void commit(LastApplied progress) {
        requireUsable();
        super.release(); // a flush after the write-back would keep the replaced values for this snapshot
        cache.commit(changed, progress, deleted, requested);
        committed = true;
    }

    @Override
    void release() {
        if (!committed) {
            cache.emptyStarts.forget(version);
        }
        super.release();
    }
}

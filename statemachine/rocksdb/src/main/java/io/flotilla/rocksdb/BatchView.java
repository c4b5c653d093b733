package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The writes of one batch of commands, on top of the committed state. A state has one at a time. */
final class BatchView extends View implements WriteView {
    private final List<Span> requested = new ArrayList<>();
    private final RowEditor editor;
    private boolean committed;

    /** The size of {@link #requested} at the savepoint. */
    private int savedRequests;

    /** Takes over the caller's use of the state's stored part. */
    BatchView(RowSource source, RowSource.State state) {
        super(source, state.stored(), state.version() + 1);
        this.editor = new RowEditor(state.changed());
    }

    @Override
    ChangedRows changed() {
        return editor.rows();
    }

    @Override
    public void put(byte[] key, byte[] value) {
        requireUsable();
        Objects.requireNonNull(value, "value");
        byte[] storedKey = keys.stored(key);
        source.emptyStarts().beforePut(storedKey, version);
        editor.write(storedKey, value.clone());
    }

    @Override
    public void delete(byte[] key) {
        requireUsable();
        editor.write(keys.stored(key), null);
    }

    @Override
    public int deleteRange(byte[] from, byte @Nullable [] to, int limit) {
        List<byte[]> found = collect(from, to, limit, (key, cursor) -> key);
        found.forEach(key -> editor.write(key, null));
        return found.size();
    }

    @Override
    public void reclaim(byte[] from, byte @Nullable [] to) {
        requireUsable();
        Span range = new Span(keys.stored(from), keys.storedBound(to), 0);
        if (Keys.isBefore(range.low(), range.high())) {
            requested.add(range);
        }
    }

    @Override
    public void setSavepoint() {
        requireUsable();
        editor.setSavepoint();
        savedRequests = requested.size();
    }

    @Override
    public void rollbackToSavepoint() {
        requireUsable();
        if (editor.rollbackToSavepoint()) {
            source.emptyStarts().forget(version);
        }
        requested.subList(savedRequests, requested.size()).clear();
    }

    /** Makes the writes and {@code progress} visible atomically. The view cannot be used afterwards. */
    void commit(LastApplied progress) {
        requireUsable();
        super.release(); // a flush after the write-back would keep the replaced values for this snapshot
        source.commit(editor.rows(), progress, requested);
        committed = true;
    }

    @Override
    void release() {
        if (!committed) {
            source.emptyStarts().forget(version);
        }
        super.release();
    }
}

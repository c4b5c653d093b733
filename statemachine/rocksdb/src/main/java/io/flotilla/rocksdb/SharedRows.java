package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * One copy of a replica's state in a {@link SharedDatabase}. A batch stores its rows and its {@link Catalog.Entry} in
 * one write, so a new replica writes nothing before its first batch. The version of a view is its applied index. One
 * thread at a time runs batches; any thread may take a snapshot.
 */
final class SharedRows implements RowSource {
    final long copy;

    private final SharedDatabase database;
    private final byte[] catalogKey;
    private final StopSignal stop;
    private final KeySpace keys;
    private final EmptyStarts emptyStarts = new EmptyStarts();
    private volatile long index;
    /** Differs from {@link #index} while a batch is being written. */
    private volatile long writingIndex;

    SharedRows(SharedDatabase database, byte[] catalogKey, Catalog.Entry entry, KeySpace keys, StopSignal stop) {
        this.database = database;
        this.catalogKey = catalogKey;
        this.stop = stop;
        this.copy = entry.copy();
        this.keys = keys;
        this.index = entry.progress().index();
        this.writingIndex = index;
    }

    /** It needs no snapshot, because nothing else writes to this copy. */
    BatchView newBatch() {
        return new BatchView(this, new State(database.retainLatest(), ChangedRows.NONE, null, index));
    }

    SnapshotView newSnapshot() {
        long version = index;
        StoredState stored = database.newSnapshot(copy);
        try {
            if (writingIndex != version) { // only the snapshot knows whether it has that batch
                Catalog.Entry entry = database.entry(stored, catalogKey);
                version = entry == null ? version : entry.progress().index();
            }
            return new SnapshotView(this, new State(stored, ChangedRows.NONE, null, version));
        } catch (RuntimeException | Error e) {
            stored.release();
            throw e;
        }
    }

    @Override
    public byte @Nullable [] get(StoredState stored, ChangedRows changed, byte[] key) throws RocksDBException {
        ChangedRows.Row row = changed.get(key);
        if (row == null) {
            return stored.db.get(stored.reads, key);
        }
        return row.value == null ? null : row.value.clone();
    }

    @Override
    public void commit(ChangedRows changed, LastApplied progress, List<Span> requests) {
        List<Span> hidden = new ArrayList<>(0);
        List<ChangedRows.Row> rows = changed.activeRows();
        StoredState latest = database.retainLatest();
        try {
            rows.removeIf(row -> row.value == null && !database.garbage.mayHide(latest, row.key, hidden));
        } finally {
            latest.release();
        }
        try (WriteBatch batch = WriteBatches.of(rows)) {
            new Catalog.Entry(copy, progress).addTo(batch, catalogKey);
            writingIndex = progress.index();
            database.write(batch, stop);
        } catch (RocksDBException e) {
            throw onFailure(e);
        }
        index = progress.index();
        hidden.forEach(database.garbage::add);
        requests.forEach(database.garbage::request);
    }

    @Override
    public Path directory() {
        return database.directory;
    }

    @Override
    public KeySpace keys() {
        return keys;
    }

    @Override
    public EmptyStarts emptyStarts() {
        return emptyStarts;
    }

    @Override
    public Garbage garbage() {
        return database.garbage;
    }

    @Override
    public UncheckedIOException onFailure(RocksDBException cause) {
        if (Failures.isDamage(cause)) {
            database.files.damage.onUnreadable(copy, Catalog.groupOf(catalogKey));
        }
        return database.onFailure(cause);
    }
}

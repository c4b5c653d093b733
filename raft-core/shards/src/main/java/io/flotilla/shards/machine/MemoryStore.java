package io.flotilla.shards.machine;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A sorted map in place of RocksDB, so that a test is fast and repeatable. Writes need a single thread. */
public final class MemoryStore implements WriteView {
    /** What a key had before a write. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Undo(byte[] key, byte @Nullable [] value) {}

    private final TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
    /** The writes of the current log entry. */
    private final List<Undo> journal = new ArrayList<>();

    private int savepoint;

    public static MemoryStore decode(byte[] bytes) {
        MemoryStore store = new MemoryStore();
        Wire.Reader in = new Wire.Reader(bytes);
        in.unsignedByte();
        while (in.hasMore()) {
            store.rows.put(in.bytes(), in.bytes());
        }
        return store;
    }

    public static byte[] encode(ReadView store) {
        Wire.Writer out = new Wire.Writer(0);
        store.scan(new byte[0], null, Integer.MAX_VALUE)
                .forEach(row -> out.bytes(row.key()).bytes(row.value()));
        return out.toBytes();
    }

    public ShardState state() {
        return ShardState.decode(get(RowKeys.state()));
    }

    /** Makes the writes so far permanent. Call it before each log entry. */
    void beginEntry() {
        journal.clear();
        savepoint = 0;
    }

    /** Applies a log entry, and undoes it if it throws. */
    public <T> T atomically(Supplier<T> entry) {
        beginEntry();
        try {
            return entry.get();
        } catch (RuntimeException e) {
            savepoint = 0;
            rollbackToSavepoint();
            throw e;
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        byte[] value = rows.get(key);
        return value == null ? null : value.clone();
    }

    @Override
    public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        if (limit < 0) {
            throw new IllegalArgumentException("the limit must be at least 0, not " + limit);
        }
        List<Entry> found = new ArrayList<>();
        // A stream would first count all rows of the tail map.
        for (var row : rows.tailMap(from, true).entrySet()) {
            if (found.size() == limit || (to != null && Arrays.compareUnsigned(row.getKey(), to) >= 0)) {
                break;
            }
            found.add(new Entry(row.getKey().clone(), row.getValue().clone()));
        }
        return found;
    }

    @Override
    public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        var row = rows.ceilingEntry(from);
        while (row != null
                && (to == null || Arrays.compareUnsigned(row.getKey(), to) < 0)
                && visitor.visit(row.getKey().clone(), row.getValue().clone())) {
            row = rows.higherEntry(row.getKey());
        }
    }

    @Override
    public void put(byte[] key, byte[] value) {
        byte[] own = key.clone();
        journal.add(new Undo(own, rows.put(own, value.clone())));
    }

    @Override
    public void delete(byte[] key) {
        journal.add(new Undo(key.clone(), rows.remove(key)));
    }

    @Override
    public void setSavepoint() {
        savepoint = journal.size();
    }

    @Override
    public void rollbackToSavepoint() {
        while (journal.size() > savepoint) {
            Undo undo = journal.remove(journal.size() - 1);
            if (undo.value == null) {
                rows.remove(undo.key);
            } else {
                rows.put(undo.key, undo.value);
            }
        }
    }
}

package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A sorted map in place of RocksDB, so that a seed is fast and repeatable. */
final class MemoryStore implements WriteView {
    private final TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

    static MemoryStore decode(byte[] bytes) {
        MemoryStore store = new MemoryStore();
        Wire.Reader in = new Wire.Reader(bytes);
        in.unsignedByte();
        while (in.hasMore()) {
            store.put(in.bytes(), in.bytes());
        }
        return store;
    }

    static byte[] encode(ReadView store) {
        Wire.Writer out = new Wire.Writer(0);
        store.scan(new byte[0], null, Integer.MAX_VALUE)
                .forEach(row -> out.bytes(row.key()).bytes(row.value()));
        return out.toBytes();
    }

    ShardState state() {
        return ShardState.decode(get(RowKeys.state()));
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        byte[] value = rows.get(key);
        return value == null ? null : value.clone();
    }

    @Override
    public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        return rows.tailMap(from, true).entrySet().stream()
                .takeWhile(row -> to == null || Arrays.compareUnsigned(row.getKey(), to) < 0)
                .limit(limit)
                .map(row -> new Entry(row.getKey().clone(), row.getValue().clone()))
                .toList();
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
        rows.put(key.clone(), value.clone());
    }

    @Override
    public void delete(byte[] key) {
        rows.remove(key);
    }
}

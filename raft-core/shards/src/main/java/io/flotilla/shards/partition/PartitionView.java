package io.flotilla.shards.partition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rows of one partition, without their prefix. */
public class PartitionView implements PartitionReader {
    private final ReadView store;
    private final byte[] prefix;

    public PartitionView(ReadView store, byte[] prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** The store of the whole group. */
    public final ReadView store() {
        return store;
    }

    /** The same partition in another view of the store. */
    public final PartitionView in(ReadView other) {
        return new PartitionView(other, prefix);
    }

    @Override
    public final byte[] key() {
        return RowKeys.routingKeyOf(prefix);
    }

    @Override
    public final byte @Nullable [] get(byte[] key) {
        return store.get(stored(key));
    }

    @Override
    public final List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        return store.scan(stored(from), end(to), limit).stream()
                .map(row -> new Entry(own(row.key()), row.value()))
                .toList();
    }

    @Override
    public final void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        store.scan(stored(from), end(to), (key, value) -> visitor.visit(own(key), value));
    }

    @Override
    public final void scanBackward(byte[] from, byte @Nullable [] to, Visitor visitor) {
        store.scanBackward(stored(from), end(to), (key, value) -> visitor.visit(own(key), value));
    }

    @Override
    public final List<String> timers() {
        return names(HiddenKeys.TIMER);
    }

    @Override
    public final List<String> terms() {
        return names(HiddenKeys.TERM);
    }

    /** Returns an estimate whose limit is the most heap that the call may need. */
    HeapEstimate newEstimate(KeyTooLarge.Call call) {
        return new HeapEstimate(ShardLimits.DEFAULT.heapBytesPerCall());
    }

    /** Returns how many of the first timers or index terms fit into the estimate. */
    final int countHidden(byte kind, HeapEstimate heap) {
        byte[] start = hiddenStart(kind);
        return heap.add(store, start, ReadView.prefixEnd(start), HeapEstimate.KEYS_PER_HIDDEN_ROW);
    }

    final List<Entry> firstHidden(byte kind, int limit) {
        byte[] start = hiddenStart(kind);
        return limit == 0 ? List.of() : store.scan(start, ReadView.prefixEnd(start), limit);
    }

    private byte[] hiddenStart(byte kind) {
        return HiddenKeys.row(RowKeys.hashOf(prefix), key(), kind, new byte[0]);
    }

    private List<String> names(byte kind) {
        KeyTooLarge.Call call = kind == HiddenKeys.TIMER ? KeyTooLarge.Call.TIMERS : KeyTooLarge.Call.TERMS;
        HeapEstimate heap = newEstimate(call);
        int count = countHidden(kind, heap);
        if (!heap.fits()) {
            throw new KeyTooLarge(
                    call,
                    "the key has over " + count + (kind == HiddenKeys.TIMER ? " timers" : " index terms")
                            + ", which is too many to list in one call; keep their names in rows, and scan those");
        }
        return firstHidden(kind, count).stream()
                .map(row -> new String(HiddenKeys.name(row.key()), UTF_8))
                .toList();
    }

    final byte[] stored(byte[] key) {
        byte[] whole = Arrays.copyOf(prefix, prefix.length + key.length);
        System.arraycopy(key, 0, whole, prefix.length, key.length);
        return whole;
    }

    final byte @Nullable [] end(byte @Nullable [] to) {
        return to == null ? ReadView.prefixEnd(prefix) : stored(to);
    }

    private byte[] own(byte[] key) {
        return Arrays.copyOfRange(key, prefix.length, key.length);
    }

    public static class Writable extends PartitionView implements WriteView {
        private final WriteView writes;

        public Writable(WriteView store, byte[] prefix) {
            super(store, prefix);
            this.writes = store;
        }

        @Override
        public void put(byte[] key, byte[] value) {
            writes.put(stored(key), value);
        }

        @Override
        public void delete(byte[] key) {
            writes.delete(stored(key));
        }

        @Override
        public int deleteRange(byte[] from, byte @Nullable [] to, int limit) {
            return writes.deleteRange(stored(from), end(to), limit);
        }

        @Override
        public void reclaim(byte[] from, byte @Nullable [] to) {
            writes.reclaim(stored(from), end(to));
        }
    }
}

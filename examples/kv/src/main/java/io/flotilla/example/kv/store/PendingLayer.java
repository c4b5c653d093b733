package io.flotilla.example.kv.store;

import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Applied commands that are not in LMDB yet: the last value of each written key, and the applied index of each group.
 * Apply threads fill it and any thread reads it. It is immutable once its flush starts.
 */
final class PendingLayer {
    /** Estimated memory overhead per entry. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    /** The last write to each key; {@link KvValue#ABSENT} for a deletion. */
    private final NavigableMap<DataKey, KvValue> writes = new ConcurrentSkipListMap<>();

    private final Map<Long, GroupRecord> records = new ConcurrentHashMap<>();
    private final AtomicLong sizeBytes = new AtomicLong();

    void put(DataKey key, KvValue value) {
        writes.put(key, value);
        byte[] bytes = value.value();
        sizeBytes.addAndGet(key.key().length + (bytes == null ? 0 : bytes.length) + (long) ENTRY_OVERHEAD_BYTES);
    }

    void setRecord(long groupId, GroupRecord record) {
        records.put(groupId, record);
    }

    /** The last write to a key, {@link KvValue#ABSENT} for a deletion, null if there was none. */
    @Nullable
    KvValue get(DataKey key) {
        return writes.get(key);
    }

    Map<DataKey, KvValue> writes() {
        return writes;
    }

    Map<Long, GroupRecord> records() {
        return records;
    }

    /** Returns the bytes added to this layer, including overwritten values. */
    long sizeBytes() {
        return sizeBytes.get();
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    /** A live, ordered view of the writes to one generation of a group. */
    NavigableMap<DataKey, KvValue> writesOf(long groupId, int generation) {
        return writes.subMap(
                new DataKey(groupId, generation, new byte[0]),
                true,
                new DataKey(groupId, generation + 1, new byte[0]),
                false);
    }
}

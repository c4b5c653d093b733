package io.flotilla.rocksdb;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Copies of stored rows that gets have read repeatedly, for all databases of a host. It changes the cost of a get, and
 * never the result. Eviction is by second chance (CLOCK), so a hit takes no lock. Thread safe. Arrays are shared, and
 * never modified.
 *
 * <p><b>Invariant.</b> A {@link Value} is that of its key in every published {@link StoredState} from its version on.
 *
 * <ol>
 *   <li>Before a state is published, {@link #advance} replaces the value of each key that differs in it.
 *   <li>{@link #offer} accepts only a value that was read from the newest state. One lock orders it with the start of
 *       {@code advance}, which thus either finds the value, or has it refused.
 *   <li>{@link #find} ignores a value that is newer than the reader's state.
 *   <li>Each opening of a database is another {@link Owner}. The rows of a closed one are never found, and age out.
 * </ol>
 */
class RecentRows {
    /** The heap that a slot, its value, its map entry and the headers of its two arrays take. */
    private static final int ROW_OVERHEAD_BYTES = 144;
    /** A row above an eighth of the capacity is not cached, because it would displace many others. */
    private static final int MIN_ROWS = 8;

    private static final int BYTES_PER_REMEMBERED_MISS = 1024;
    private static final int MAX_REMEMBERED_MISSES = 1 << 20;
    private static final Value UNKNOWN = new Value(null, Long.MAX_VALUE);

    /** One open database. */
    static final class Owner {
        private static final AtomicLong IDS = new AtomicLong();

        private final long id = IDS.incrementAndGet();
        /** Of the newest stored state. Guarded by the lock of the rows. */
        private long version;
    }

    /** @param bytes null if the key is absent */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Value(byte @Nullable [] bytes, long version) {}

    /** It is comparable, so that keys with the same hash cannot make the map slow. */
    private static final class Slot implements Comparable<Slot> {
        final long owner;
        final byte[] key;
        final int hash;
        /** Null until it is first set. Changes under the lock. */
        volatile @Nullable Value value;
        /** A race only changes the order of evictions. */
        boolean used;

        Slot(Owner owner, byte[] key) {
            this.owner = owner.id;
            this.key = key;
            this.hash = (int) (Keys.hash(key) + owner.id * 0x9e3779b9L);
        }

        long heapBytes() {
            Value current = value;
            return current == null ? 0 : RecentRows.heapBytes(key, current.bytes);
        }

        @Override
        public int compareTo(Slot other) {
            return owner != other.owner ? Long.compare(owner, other.owner) : Arrays.compare(key, other.key);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Slot slot && owner == slot.owner && Arrays.equals(key, slot.key);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private final long capacityBytes;
    private final Map<Slot, Slot> slots = new ConcurrentHashMap<>();
    private final Queue<Slot> clock = new ArrayDeque<>();
    /** The hashes of recent misses. A race only changes which rows are kept. */
    private final int[] missed;

    private long heapBytes;

    /** The part of the capacity that filters use. */
    private long lentBytes;

    RecentRows(long capacityBytes) {
        this.capacityBytes = capacityBytes;
        this.missed = new int[(int) Math.min(MAX_REMEMBERED_MISSES, 64 + capacityBytes / BYTES_PER_REMEMBERED_MISS)];
    }

    /** Returns null unless the key's value is known for the stored state of this version. */
    final @Nullable Value find(Owner owner, byte[] key, long version) {
        Slot slot = slots.get(new Slot(owner, key));
        Value value = slot == null ? null : slot.value;
        if (slot == null || value == null || value.version > version) {
            return null;
        }
        if (!slot.used) {
            slot.used = true;
        }
        return value;
    }

    /**
     * Reports what the stored state of this version has. A copy is kept at a key's second miss, because rows that are
     * read once would displace better ones, and burden the garbage collector.
     */
    final void offer(Owner owner, byte[] key, byte @Nullable [] value, long version) {
        if (!fits(key, value)) {
            return;
        }
        Slot slot = new Slot(owner, key);
        int place = Math.floorMod(slot.hash, missed.length);
        if (missed[place] != slot.hash) {
            missed[place] = slot.hash;
            return;
        }
        Value copy = new Value(value == null ? null : value.clone(), version);
        synchronized (this) {
            if (version == owner.version) {
                put(slot, copy);
            }
        }
    }

    /** Call before the state of this version, which has stored {@code rows}, is published. One call at a time. */
    void advance(Owner owner, List<ChangedRows.Row> rows, long version) {
        synchronized (this) {
            owner.version = version;
        }
        if (!slots.isEmpty()) {
            rows.forEach(row -> replace(owner, row, version));
        }
    }

    /** A test overrides this, to plant a stale row. */
    void replace(Owner owner, ChangedRows.Row row, long version) {
        Slot wanted = new Slot(owner, row.key);
        if (slots.containsKey(wanted)) {
            synchronized (this) {
                Slot slot = slots.get(wanted);
                if (slot != null) {
                    put(slot, fits(row.key, row.value) ? new Value(row.value, version) : UNKNOWN);
                }
            }
        }
    }

    /** Lowers the capacity by this much, or raises it again for a negative size. */
    final synchronized void lend(long bytes) {
        lentBytes += bytes;
        evict();
    }

    final synchronized long heapBytes() {
        return heapBytes;
    }

    /**
     * A lack of heap can interrupt any step. All groups share the rows, so they are then dropped, which is always safe.
     */
    private void put(Slot slot, Value value) {
        boolean done = false;
        try {
            Slot known = slots.putIfAbsent(slot, slot);
            if (known == null) {
                clock.add(slot);
            }
            set(known == null ? slot : known, value);
            done = true;
        } finally {
            if (!done) {
                slots.clear();
                clock.clear();
                heapBytes = 0;
            }
        }
    }

    private void set(Slot slot, Value value) {
        heapBytes -= slot.heapBytes();
        slot.value = value;
        heapBytes += slot.heapBytes();
        evict();
    }

    private void evict() {
        for (int chances = clock.size(); heapBytes > capacityBytes - lentBytes && !clock.isEmpty(); chances--) {
            Slot oldest = clock.remove();
            if (oldest.used && chances > 0) {
                oldest.used = false;
                clock.add(oldest);
            } else {
                slots.remove(oldest);
                heapBytes -= oldest.heapBytes();
            }
        }
    }

    private boolean fits(byte[] key, byte @Nullable [] value) {
        return heapBytes(key, value) <= capacityBytes / MIN_ROWS;
    }

    private static long heapBytes(byte[] key, byte @Nullable [] value) {
        return (long) ROW_OVERHEAD_BYTES + key.length + (value == null ? 0 : value.length);
    }
}

package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Tells that a key is absent from one database, without a read. It changes the cost of a get, and never the result. It
 * answers "maybe" until a scan has built it, and that scan runs only once gets of absent keys have cost about as much.
 * Thread safe.
 *
 * <p><b>Invariant.</b> A filter has every key of every {@link StoredState} from its {@code firstVersion} on that was
 * published while the filter was installed.
 *
 * <ol>
 *   <li>A write-back looks for the filter after RocksDB has its rows, and adds their keys before it publishes its
 *       state. Every row passes there, also those of a move. Rows that were undone never do.
 *   <li>A build installs the filter before its scan. So the scan finds each key whose write-back has missed the filter,
 *       unless a later write-back has deleted that key.
 *   <li>The first version is that of the last write-back that began before the scan ended. So no state from that
 *       version on has a key that was deleted before the scan reached it.
 *   <li>A reader has its state before it looks for the filter, so the filter was installed at least until that state
 *       was published.
 *   <li>Nothing is stored. An opened database, as after a snapshot, has no filter.
 * </ol>
 */
final class KeyFilter {
    /** A new filter has room for five times its keys, if that takes at most a third of the free budget. */
    private static final int GENEROUS_BITS_PER_KEY = 36;

    /** Otherwise it has room for twice its keys, as far as the budget allows. */
    private static final int NEW_BITS_PER_KEY = 14;

    /** Below this, over a twentieth of the absent keys are read. */
    private static final int FULL_BITS_PER_KEY = 7;

    /** Below this, a filter tries to add a layer. */
    private static final int LAYER_BITS_PER_KEY = 12;

    /** Each layer adds a cache miss to a get, and about 1 % of false positives. */
    private static final int MAX_LAYERS = 5;

    /** Below this, a filter saves too little. */
    private static final int MIN_BITS_PER_KEY = 3;

    /** A scan replaces a filter only with one that has this many times its bits for each key. */
    private static final double MIN_GAIN = 1.25;

    private static final int MIN_WORDS = 8;
    private static final int MAX_WORDS = 1 << 27;

    /** A filter that has answered no get for this many periodic checks, about ten minutes, gives its heap back. */
    static final int MAX_IDLE_LOOKS = 1_200;

    // What a scan passes in the time of one get, and the least number of gets that start one.
    private static final int KEYS_PER_GET = 16;
    private static final int BYTES_PER_GET = 2 << 10;
    private static final int MIN_GETS = 64;

    /** An iterator keeps obsolete files on the disk, so a scan takes a new one after this many keys. */
    private static final int KEYS_PER_ITERATOR = 10_000;

    /** @param keys estimates the different keys that were added */
    private record Layer(BloomBits bits, AtomicLong keys) {
        Layer(BloomBits bits) {
            this(bits, new AtomicLong());
        }

        double bitsPerKey() {
            return (double) bits.heapBytes() * Byte.SIZE / Math.max(1, keys.get());
        }
    }

    /** It has a key if any layer does. Layers are only added, and keys go to the newest. */
    private static final class Built {
        final CopyOnWriteArrayList<Layer> layers = new CopyOnWriteArrayList<>();
        volatile long firstVersion = Long.MAX_VALUE;

        Built(BloomBits bits) {
            layers.add(new Layer(bits));
        }

        Layer newest() {
            return layers.get(layers.size() - 1);
        }

        boolean mayHave(byte[] key) {
            for (Layer layer : layers) {
                if (layer.bits.mayHave(key)) {
                    return true;
                }
            }
            return false;
        }

        long heapBytes() {
            return layers.stream().mapToLong(layer -> layer.bits.heapBytes()).sum();
        }
    }

    private final RowBudget budget;
    private final AtomicLong absentReads = new AtomicLong();
    private volatile @Nullable Built built;

    /** Whether a get has found a key absent since the last look. A race only delays a layer. */
    private volatile boolean isUsed;

    /** Of the last write-back that has begun. */
    private volatile long writingVersion;

    // Only builds use these fields, and they run one at a time.
    private long scannedKeys;
    private long readsAtLastLook;
    private int idleLooks;

    KeyFilter(RowBudget budget) {
        this.budget = budget;
    }

    /** Whether the stored state of this version certainly lacks the key. */
    boolean lacks(byte[] key, long version) {
        Built now = built;
        return now != null && version >= now.firstVersion && !now.mayHave(key);
    }

    /** The filter has answered a get. */
    void onFilteredGet() {
        if (!isUsed) {
            isUsed = true;
        }
    }

    /** A get has read RocksDB, and found nothing. */
    void onAbsentRead() {
        absentReads.incrementAndGet();
    }

    void beforeWrite(long version) {
        writingVersion = version;
    }

    /** Call when RocksDB has these rows, before their state is published. */
    void afterWrite(List<ChangedRows.Row> rows) {
        Built now = built;
        if (now != null) {
            Layer layer = now.newest();
            long added = 0;
            for (ChangedRows.Row row : rows) {
                added += row.value != null && layer.bits.add(row.key) ? 1 : 0;
            }
            layer.keys.addAndGet(added);
        }
    }

    /** Whether the newest layer is filling up, in a database whose gets have used the filter since the last call. */
    boolean mayGrow() {
        Built now = built;
        boolean used = isUsed;
        isUsed = false;
        idleLooks = used || now == null ? 0 : idleLooks + 1;
        return used
                && now != null
                && now.layers.size() < MAX_LAYERS
                && now.newest().bitsPerKey() < LAYER_BITS_PER_KEY
                && now.newest().bitsPerKey() >= FULL_BITS_PER_KEY; // a full layer would spoil the filter until a scan
    }

    /** Whether a filter exists, and {@link #mayGrow} has long found it unused. */
    boolean isIdle() {
        return idleLooks >= MAX_IDLE_LOOKS;
    }

    /** Adds a layer, which needs no scan, unless most keys of the filter are deleted or the budget is short. */
    void grow(RocksDB db) throws RocksDBException {
        Built now = built;
        if (now != null) {
            long added =
                    now.layers.stream().mapToLong(layer -> layer.keys.get()).sum();
            long bytes =
                    Math.min(Math.min(3 * now.heapBytes(), budget.filterRoom() / 3), (long) Long.BYTES * MAX_WORDS);
            if (bytes >= now.heapBytes() && added <= 2 * db.getLongProperty("rocksdb.estimate-num-keys")) {
                now.layers.add(new Layer(budget.newFilter((int) (bytes / Long.BYTES))));
            }
        }
    }

    /** Whether gets have missed since the last call, and the filter is missing or full. Reads nothing. */
    boolean isWanted() {
        Built now = built;
        long before = readsAtLastLook;
        readsAtLastLook = absentReads.get();
        return readsAtLastLook >= MIN_GETS
                && readsAtLastLook != before
                && (now == null || now.newest().bitsPerKey() < FULL_BITS_PER_KEY);
    }

    /**
     * Builds a new filter, if the gets have paid for its scan and the budget has room for a better one. A filter that
     * saves too little gives its heap back in either case. Blocks.
     */
    void buildIfWorthwhile(RocksDB db, long diskBytes, StopSignal stop) throws RocksDBException {
        long keys = Math.max(scannedKeys, db.getLongProperty("rocksdb.estimate-num-keys"));
        if (absentReads.get() < keys / KEYS_PER_GET + diskBytes / BYTES_PER_GET) {
            return;
        }
        absentReads.set(0);
        readsAtLastLook = 0;
        Built old = built;
        double oldBitsPerKey = old == null ? 0 : old.newest().bitsPerKey();
        long room = budget.filterRoom() + (old == null ? 0 : old.heapBytes());
        long words = wordsFor(keys, room / Long.BYTES);
        if (words < MIN_WORDS || words * Long.SIZE < keys * Math.max(MIN_BITS_PER_KEY, MIN_GAIN * oldBitsPerKey)) {
            if (oldBitsPerKey < MIN_BITS_PER_KEY) {
                drop();
            }
            return;
        }
        drop();
        Built next = new Built(budget.newFilter((int) words));
        built = next;
        try {
            if (scan(db, next.newest(), stop)) {
                next.firstVersion = writingVersion;
            }
        } finally {
            if (next.firstVersion == Long.MAX_VALUE) {
                drop();
            }
        }
    }

    private static long wordsFor(long keys, long roomWords) {
        long generous = keys * GENEROUS_BITS_PER_KEY / Long.SIZE;
        long wanted = MIN_WORDS + Math.max(keys * NEW_BITS_PER_KEY / Long.SIZE, Math.min(generous, roomWords / 3));
        return Math.min(wanted, Math.min(MAX_WORDS, roomWords));
    }

    /** Gives the filter's heap back. No build may run on another thread. */
    void drop() {
        Built old = built;
        built = null;
        if (old != null) {
            old.layers.forEach(layer -> budget.releaseFilter(layer.bits));
        }
    }

    /** Returns false if it was stopped. */
    private boolean scan(RocksDB db, Layer filter, StopSignal stop) throws RocksDBException {
        long keys = 0;
        try (ReadOptions reads = new ReadOptions().setFillCache(false).setTotalOrderSeek(true)) {
            for (byte[] from = {}; from != null; ) {
                try (RocksIterator cursor = db.newIterator(reads)) {
                    cursor.seek(from);
                    for (long end = keys + KEYS_PER_ITERATOR; cursor.isValid() && keys < end; cursor.next(), keys++) {
                        if (stop.isStopped()) {
                            return false;
                        }
                        filter.bits.add(cursor.key());
                    }
                    cursor.status();
                    from = cursor.isValid() ? cursor.key() : null;
                }
            }
        }
        scannedKeys = keys;
        filter.keys.addAndGet(keys);
        return true;
    }
}

package io.flotilla.rocksdb;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Takes memory from the groups that hold it. When the memtables that accept writes exceed half the limit, the largest
 * is flushed in the background. When all memtables near the whole limit, writers wait for flushes. RocksDB's own limit
 * is off, because it flushes the database that is being written, however little that holds. Thread safe.
 *
 * <p>A database that stalls its writes is left out, because a flush would wait behind its writer. Its active memtable
 * cannot grow meanwhile, and is not counted.
 */
final class MemtableLimit {
    /** A database is measured after writes of about this size, and not after each batch. */
    private static final long MEASURE_EVERY_BYTES = 16 << 10;

    /** For the applied index. */
    private static final long OVERHEAD_BYTES_PER_WRITE = 48;

    /** One database's memory, as last measured. The sizes change under the limit's lock. */
    final class Share {
        private final OpenDatabase database;
        private volatile long active;
        private volatile boolean stalled;
        /** Includes the memtables that are being flushed. */
        private long all;
        /** The write lock of the database's row cache guards it. */
        private long unmeasuredBytes;

        private Share(OpenDatabase database) {
            this.database = database;
        }

        /** Runs after each write to RocksDB. Blocks while the limit is exceeded. */
        private void afterWrite(long bytes) {
            unmeasuredBytes += bytes + OVERHEAD_BYTES_PER_WRITE;
            if (active == 0 || unmeasuredBytes >= MEASURE_EVERY_BYTES) {
                unmeasuredBytes = 0;
                measure(this);
                if (active >= database.fullMemtableBytes()) {
                    // RocksDB would flush it only at the next write, and until then reports none of the excess.
                    database.startFlush();
                    measure(this);
                }
                enforce();
            }
        }

        void remove() {
            synchronized (MemtableLimit.this) {
                resize(this, 0, 0);
                shares.remove(this);
            }
        }
    }

    private final Set<Share> shares = ConcurrentHashMap.newKeySet();
    private final long flushAboveBytes;
    private final long waitAboveBytes;
    private final AtomicLong activeBytes = new AtomicLong();
    private final AtomicLong allBytes = new AtomicLong();
    private final LongAdder waitedNs = new LongAdder();

    MemtableLimit(long limitBytes) {
        this.flushAboveBytes = limitBytes / 2;
        this.waitAboveBytes = limitBytes - limitBytes / 8;
    }

    Share add(OpenDatabase database) {
        Share share = new Share(database);
        shares.add(share);
        database.afterEachWrite(share::afterWrite);
        return share;
    }

    /** Adds up a figure of all open databases. */
    long sum(ToLongFunction<OpenDatabase> figure) {
        return shares.stream().map(share -> share.database).mapToLong(figure).sum();
    }

    List<OpenDatabase> databases() {
        return shares.stream().map(share -> share.database).toList();
    }

    void addWait(long ns) {
        waitedNs.add(ns);
    }

    long waitedNs() {
        return waitedNs.sum();
    }

    /** Flushes run outside the lock, so that a slow one delays only the writers that need its memory. */
    private void enforce() {
        for (int left = shares.size(); left > 0; left--) {
            Share largest = takeLargestActive();
            if (largest == null) {
                break;
            }
            if (largest.database.isStalled()) {
                measure(largest);
            } else {
                largest.database.startFlush();
            }
        }
        for (int left = shares.size(); left > 0 && allBytes.get() > waitAboveBytes; left--) {
            long startNs = System.nanoTime();
            shares.forEach(this::measure); // flushes may have ended since the last writes
            Share awaited = chooseFlushToAwait();
            if (awaited != null) {
                awaited.database.flush();
            }
            waitedNs.add(System.nanoTime() - startNs);
        }
    }

    private synchronized @Nullable Share takeLargestActive() {
        if (activeBytes.get() <= flushAboveBytes) {
            return null;
        }
        Share largest = Collections.max(shares, Comparator.comparingLong(share -> share.active));
        resize(largest, 0, largest.all);
        return largest;
    }

    private synchronized @Nullable Share chooseFlushToAwait() {
        return allBytes.get() <= waitAboveBytes
                ? null
                : shares.stream()
                        .filter(share -> !share.stalled)
                        .max(Comparator.comparingLong(share -> share.all))
                        .orElse(null);
    }

    private void measure(Share share) {
        OpenDatabase.Memtables sizes = share.database.memtables();
        boolean stalled = share.database.isStalled();
        long leftOut = stalled ? sizes.activeBytes() : 0;
        share.stalled = stalled;
        resize(share, sizes.activeBytes() - leftOut, sizes.allBytes() - leftOut);
    }

    private synchronized void resize(Share share, long active, long all) {
        if (shares.contains(share)) {
            activeBytes.addAndGet(active - share.active);
            allBytes.addAndGet(all - share.all);
            share.active = active;
            share.all = all;
        }
    }
}

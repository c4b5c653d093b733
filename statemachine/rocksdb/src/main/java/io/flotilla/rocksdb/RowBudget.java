package io.flotilla.rocksdb;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.function.LongFunction;

/**
 * The heap that the {@link RowCache}s of a host share: a quarter for changed rows, up to half for {@link KeyFilter}s,
 * and the rest for recent rows. They also share the threads that write changed rows back.
 */
final class RowBudget {
    // A write-back starts at either size. A database may hold twice as much, so that updates continue meanwhile.
    private static final long WRITE_BACK_BYTES = 4 << 20;
    private static final int WRITE_BACK_ROWS = 16_384;

    /** The writes of the running batches, beside the cache. A batch that exceeds its share is committed in parts. */
    private static final long RUNNING_BYTES = 16 << 20;

    final Executor writeBacks;
    /** One thread, because concurrent fsyncs would delay those of the Raft log. */
    final Executor syncs;

    final RecentRows recent;
    final LongAdder hits = new LongAdder();
    final LongAdder misses = new LongAdder();
    final LongAdder filtered = new LongAdder();

    private final long maxChangedBytes;
    private final long maxFilterBytes;
    private final IntFunction<BloomBits> filters;
    private final AtomicLong filterBytes = new AtomicLong();
    private final AtomicLong changedBytes = new AtomicLong();
    private final AtomicInteger runningBatches = new AtomicInteger();

    RowBudget(long bytes) {
        this(bytes, RecentRows::new);
    }

    RowBudget(long bytes, LongFunction<RecentRows> recentRows) {
        this(bytes, recentRows, BloomBits::new);
    }

    RowBudget(long bytes, LongFunction<RecentRows> recentRows, IntFunction<BloomBits> filters) {
        this(
                bytes,
                recentRows,
                filters,
                BackgroundTask.newPool(
                        "rocksdb-write-back",
                        RocksDbStores.backgroundJobs(Runtime.getRuntime().availableProcessors())),
                BackgroundTask.newPool("rocksdb-sync", 1));
    }

    RowBudget(
            long bytes,
            LongFunction<RecentRows> recentRows,
            IntFunction<BloomBits> filters,
            Executor writeBacks,
            Executor syncs) {
        if (bytes < 0) {
            throw new IllegalArgumentException("rowCacheBytes must be at least 0, not " + bytes);
        }
        this.maxChangedBytes = bytes / 4;
        this.maxFilterBytes = bytes / 2;
        this.filters = filters;
        this.writeBacks = writeBacks;
        this.syncs = syncs;
        this.recent = recentRows.apply(bytes - maxChangedBytes);
    }

    /**
     * Changes the share of one database. If this returns false, the share is unchanged, and the database must write
     * its rows back. So no group waits for another's disk, and at worst it writes each batch through.
     */
    boolean tryResize(long fromBytes, ChangedRows to) {
        long toBytes = to.heapBytes();
        if (toBytes > 2 * WRITE_BACK_BYTES || to.count() > 2 * WRITE_BACK_ROWS) {
            return false;
        }
        if (changedBytes.addAndGet(toBytes - fromBytes) < maxChangedBytes) {
            return true;
        }
        changedBytes.addAndGet(fromBytes - toBytes);
        return false;
    }

    /** Whether a database should start to write these rows back, because as many again would not fit. */
    boolean isWriteBackDue(ChangedRows rows) {
        return rows.count() >= WRITE_BACK_ROWS
                || rows.heapBytes() >= Math.min(WRITE_BACK_BYTES, maxChangedBytes - changedBytes.get());
    }

    void release(long bytes) {
        changedBytes.addAndGet(-bytes);
    }

    /** The most bytes of a further filter. Only one thread creates filters. */
    long filterRoom() {
        return maxFilterBytes - filterBytes.get();
    }

    BloomBits newFilter(int words) {
        BloomBits filter = filters.apply(words);
        filterBytes.addAndGet(filter.heapBytes());
        recent.lend(filter.heapBytes());
        return filter;
    }

    void releaseFilter(BloomBits filter) {
        filterBytes.addAndGet(-filter.heapBytes());
        recent.lend(-filter.heapBytes());
    }

    /** @param change 1 when a batch begins, and -1 when it ends */
    void countBatch(int change) {
        runningBatches.addAndGet(change);
    }

    /** How much a running batch may write now, before it commits a part. */
    long partBytes() {
        return Math.min(WRITE_BACK_BYTES, RUNNING_BYTES / Math.max(1, runningBatches.get()));
    }

    long heapBytes() {
        return changedBytes.get() + filterBytes.get() + recent.heapBytes();
    }
}

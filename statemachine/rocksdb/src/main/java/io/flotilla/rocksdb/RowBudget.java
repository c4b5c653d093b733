package io.flotilla.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;

/** The heap that the {@link RowCache}s of a host share: a quarter for changed rows, the rest for recent ones. */
final class RowBudget {
    /** Updates wait for a write-back, so it must be short. */
    private static final long MAX_CHANGED_BYTES_PER_DATABASE = 4 << 20;
    /** The writes of the running batches, beside the cache. A batch that exceeds its share is committed in parts. */
    private static final long RUNNING_BYTES = 16 << 20;

    final RecentRows recent;
    final LongAdder hits = new LongAdder();
    final LongAdder misses = new LongAdder();

    private final long maxChangedBytes;
    private final AtomicLong changedBytes = new AtomicLong();
    private final AtomicInteger runningBatches = new AtomicInteger();

    RowBudget(long bytes) {
        this(bytes, RecentRows::new);
    }

    RowBudget(long bytes, LongFunction<RecentRows> recentRows) {
        if (bytes < 0) {
            throw new IllegalArgumentException("rowCacheBytes must be at least 0, not " + bytes);
        }
        this.maxChangedBytes = bytes / 4;
        this.recent = recentRows.apply(bytes - maxChangedBytes);
    }

    /**
     * Changes the share of one database. If this returns false, the share is unchanged, and the database must write
     * its rows back. So no group waits for another's disk, and at worst it writes each batch through.
     */
    boolean tryResize(long fromBytes, long toBytes) {
        if (toBytes > MAX_CHANGED_BYTES_PER_DATABASE) {
            return false;
        }
        if (changedBytes.addAndGet(toBytes - fromBytes) < maxChangedBytes) {
            return true;
        }
        changedBytes.addAndGet(fromBytes - toBytes);
        return false;
    }

    void release(long bytes) {
        changedBytes.addAndGet(-bytes);
    }

    /** @param change 1 when a batch begins, and -1 when it ends */
    void countBatch(int change) {
        runningBatches.addAndGet(change);
    }

    /** How much a running batch may write now, before it commits a part. */
    long partBytes() {
        return Math.min(MAX_CHANGED_BYTES_PER_DATABASE, RUNNING_BYTES / Math.max(1, runningBatches.get()));
    }

    long heapBytes() {
        return changedBytes.get() + recent.heapBytes();
    }
}

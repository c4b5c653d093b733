package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import org.jspecify.annotations.Nullable;

/**
 * Counts the rows that one call may list or delete, by the heap that their keys need. It decides what an entry does, so
 * it is part of format 4.
 */
final class HeapEstimate {
    /** A timer or an index term has up to two entries in the lookup tables. */
    static final int KEYS_PER_HIDDEN_ROW = 3;

    private long remainingBytes;

    HeapEstimate(long maxBytes) {
        remainingBytes = maxBytes;
    }

    /** Counts the rows of a range until the limit is exceeded, and returns how many of them fit. */
    int add(ReadView store, byte[] from, byte @Nullable [] to, int keysPerRow) {
        int[] fitting = {0};
        if (fits()) {
            store.scan(from, to, (row, value) -> {
                remainingBytes -= (long) keysPerRow * (MeasuredWrites.ROW_OVERHEAD_BYTES + row.length);
                fitting[0] += fits() ? 1 : 0;
                return fits();
            });
        }
        return fitting[0];
    }

    boolean fits() {
        return remainingBytes >= 0;
    }
}

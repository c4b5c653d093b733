package io.flotilla.rocksdb;

import java.util.Locale;

/**
 * A figure of all databases of one {@link RocksDbStores}, to be read with {@link RocksDbStores#metric}. Counters start
 * at 0 when the stores are created. They miss RocksDB's counts for a database whose options have the application's own
 * {@code Statistics}. Later releases may add constants.
 */
public enum RocksDbMetric {
    /** Counts the seconds that updates have waited for flushes, compactions or the memory limit, summed over groups. */
    STALL_SECONDS(true),
    /** Counts the flushes of memtables to table files. */
    FLUSHES(true),
    /** Counts the bytes that compactions have written. */
    COMPACTION_BYTES(true),
    /** Counts the blocks that were found in the cache. */
    CACHE_HITS(true),
    /** Counts the blocks that were not in the cache. */
    CACHE_MISSES(true),
    /** The bytes of the memory limit that are in use. */
    MEMORY_BYTES(false),
    /** The bytes of memory that hold writes until they are flushed. */
    MEMTABLE_BYTES(false),
    /** The bytes in the table and blob files of the open databases. WALs and checkpoints are not included. */
    DISK_BYTES(false),
    /** Counts the gets that the row cache has answered. */
    ROW_CACHE_HITS(true),
    /** Counts the gets that have read RocksDB. */
    ROW_CACHE_MISSES(true),
    /** The bytes of heap that the row cache holds. */
    ROW_CACHE_BYTES(false),
    /** Counts the gets of absent keys that a filter has answered. They are among the {@link #ROW_CACHE_HITS}. */
    FILTERED_GETS(true);

    private final boolean counter;

    RocksDbMetric(boolean counter) {
        this.counter = counter;
    }

    /** True if the value only grows; false for a gauge. */
    public boolean isCounter() {
        return counter;
    }

    /** The name for a metrics registry, such as {@code flotilla.rocksdb.cache.hits}. */
    public String meterName() {
        return "flotilla.rocksdb." + name().toLowerCase(Locale.ROOT).replace('_', '.');
    }
}

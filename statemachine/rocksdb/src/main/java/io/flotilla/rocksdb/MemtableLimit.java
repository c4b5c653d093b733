package io.flotilla.rocksdb;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.rocksdb.RocksDBException;

/**
 * Keeps the memtables of all databases within the memory limit. RocksDB flushes only a database that is being written,
 * and does not wait for that. Its own stall at the limit could thus wait forever for the memtables of idle groups.
 * Thread safe.
 */
final class MemtableLimit {
    private record Usage(Database database, long bytes) {}

    private final Set<Database> databases = ConcurrentHashMap.newKeySet();
    private final long limitBytes;
    private final LongSupplier usedBytes;

    MemtableLimit(long limitBytes, LongSupplier usedBytes) {
        this.limitBytes = limitBytes;
        this.usedBytes = usedBytes;
    }

    void add(Database database) {
        databases.add(database);
    }

    void remove(Database database) {
        databases.remove(database);
    }

    /** Blocks while the limit is exceeded. Call after a write to {@code writer}. */
    void enforce(Database writer) throws RocksDBException {
        if (usedBytes.getAsLong() > limitBytes) {
            flushLargest(writer);
        }
    }

    /** Frees a quarter of the limit, so that many writes follow before the next wait. */
    private synchronized void flushLargest(Database writer) throws RocksDBException {
        if (usedBytes.getAsLong() <= limitBytes) {
            return; // another writer has just flushed
        }
        List<Usage> largestFirst = databases.stream()
                .map(database -> new Usage(database, database.unflushedBytes()))
                .filter(usage -> usage.bytes > 0)
                .sorted(Comparator.comparingLong(Usage::bytes).reversed())
                .toList();
        for (Usage usage : largestFirst) {
            if (usedBytes.getAsLong() <= limitBytes - limitBytes / 4) {
                return;
            }
            try {
                usage.database.flush();
            } catch (RocksDBException e) {
                // Another group's failure must not fail this one. That group's own next write reports it.
                if (usage.database.equals(writer)) {
                    throw e;
                }
            }
        }
    }
}

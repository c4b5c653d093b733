package io.flotilla.rocksdb;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.rocksdb.RocksDB;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * A shared store whose power can be cut. RocksDB's own count of syncs tells how much of the WAL is durable, so the
 * result does not depend on what the store believes. Its memtable is large, so only a test starts a new WAL file.
 */
final class CuttableStore implements AutoCloseable {
    final SharedRocksDb store;

    private final Statistics statistics;
    private long syncs;
    private Path wal;
    private long durableBytes;

    CuttableStore(Path root) {
        NativeLibrary.load();
        Statistics counts = new Statistics();
        this.statistics = counts;
        this.store = SharedRocksDb.open(root, 256 << 20, options -> options.setStatistics(counts));
        this.wal = newestWal();
        observe();
    }

    private Path newestWal() {
        Path directory = store.database().directory;
        try {
            List<String> names = new DatabaseFiles(directory).endingWith(".log");
            return directory.resolve(names.get(names.size() - 1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Call after each step that may sync. A cut can fall anywhere after the last sync that was observed. */
    void observe() {
        long now = statistics.getTickerCount(TickerType.WAL_FILE_SYNCED);
        if (now != syncs) {
            syncs = now;
            followWal();
            durableBytes = wal.toFile().length();
        }
    }

    /** A flush has made the earlier files obsolete. */
    private void followWal() {
        Path newest = newestWal();
        if (!newest.equals(wal)) {
            wal = newest;
            durableBytes = 0;
        }
    }

    RocksDB db() {
        return store.database().db;
    }

    /** Closes the store, and loses a random end of what was not synced. Its replicas must be closed. */
    void cutPower(SplittableRandom random) throws IOException {
        followWal();
        close();
        try (RandomAccessFile file = new RandomAccessFile(wal.toFile(), "rw")) {
            file.setLength(random.nextInt(3) == 0 ? durableBytes : random.nextLong(durableBytes, file.length() + 1));
        }
    }

    /** A close neither syncs nor flushes, so it leaves what a kill leaves. */
    @Override
    public void close() {
        store.close();
        statistics.close();
    }
}

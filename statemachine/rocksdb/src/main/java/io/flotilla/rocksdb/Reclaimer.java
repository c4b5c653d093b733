package io.flotilla.rocksdb;

import io.flotilla.rocksdb.Garbage.Span;
import java.util.List;
import java.util.function.LongSupplier;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Compacts the ranges of one database in which deletes have freed most of a file, so that a quiet store gives the space
 * back too. Unless it is asked to, it rewrites only a bounded multiple of what it frees. One thread at a time runs it.
 */
final class Reclaimer implements AutoCloseable {
    private static final Span ALL = new Span(new byte[] {0}, Keys.storedBound(null), 0);
    private static final long MIN_BYTES = 1 << 20;
    private static final int MAX_READ_PER_FREED = 8;
    /** A file of level 0 can draw all of the next level into its compaction. */
    private static final long BASE_LEVEL_BYTES = 256 << 20;

    final Garbage garbage = new Garbage();
    private final RocksDB db;
    private final LongSupplier freeBytes;
    private final CompactRangeOptions options = new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
    private boolean begun;

    Reclaimer(RocksDB db, LongSupplier freeBytes) {
        this.db = db;
        this.freeBytes = freeBytes;
        options.setCanceled(false);
    }

    /** Blocks until its compactions have ended. */
    void run() throws RocksDBException {
        garbage.beginPeriod();
        if (!begun) {
            begun = true;
            findEarlierDeletes();
        }
        for (Span range : garbage.takeRequests()) {
            if (!compact(range)) {
                garbage.request(range);
            }
        }
        if (garbage.bytesIn(ALL) < MIN_BYTES) {
            return;
        }
        List<Span> files = files(Sizes.of(db).expansion());
        if (2 * garbage.bytesIn(ALL) >= overlap(files, ALL) + memtableBytes() && compact(ALL)) {
            return;
        }
        for (Span file : files) {
            long freed = garbage.bytesIn(file);
            if (freed >= MIN_BYTES && 2 * freed >= file.bytes() && MAX_READ_PER_FREED * freed >= overlap(files, file)) {
                compact(file);
            }
        }
    }

    /** A restart forgets the sizes of the deleted values, so they are taken to be average. */
    private void findEarlierDeletes() {
        List<LiveFileMetaData> files = db.getLiveFilesMetaData();
        long deleted = files.stream().mapToLong(LiveFileMetaData::numDeletions).sum();
        long values = files.stream().mapToLong(LiveFileMetaData::numEntries).sum() - deleted;
        if (deleted > 0 && MAX_READ_PER_FREED * deleted >= values && overlap(files(1), ALL) >= MIN_BYTES) {
            garbage.request(ALL);
        }
    }

    /** Returns false if the disk lacks the room, because a compaction that fills it fails all later writes. */
    private boolean compact(Span range) throws RocksDBException {
        List<Span> files = files(1);
        double expansion = Sizes.of(db).expansion();
        long read = Math.min(overlap(files, ALL), overlap(files, range) + BASE_LEVEL_BYTES);
        long written = Math.max(0, read - (long) (garbage.bytesIn(range) / expansion)) + memtableBytes();
        if (freeBytes.getAsLong() < 2 * written + MIN_BYTES) {
            return false;
        }
        Span all = garbage.take(range);
        db.compactRange(db.getDefaultColumnFamily(), all.low(), all.high(), options);
        return true;
    }

    private long memtableBytes() throws RocksDBException {
        return db.getLongProperty("rocksdb.cur-size-all-mem-tables");
    }

    private List<Span> files(double expansion) {
        return db.getLiveFilesMetaData().stream()
                .filter(file -> !Keys.isBefore(file.largestKey(), file.smallestKey()))
                .map(file -> new Span(file.smallestKey(), file.largestKey(), (long) (file.size() * expansion)))
                .toList();
    }

    private static long overlap(List<Span> files, Span range) {
        return files.stream().filter(range::overlaps).mapToLong(Span::bytes).sum();
    }

    /** While this is set, the running compaction and all later ones end early. Thread safe. */
    synchronized void setCancelled(boolean value) {
        if (options.isOwningHandle()) {
            options.setCanceled(value);
        }
    }

    @Override
    public synchronized void close() {
        options.close();
    }
}

package io.flotilla.rocksdb;

import io.flotilla.rocksdb.Garbage.Span;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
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
    /** While other work waits for space, less garbage is worth a compaction. */
    private static final int URGENT_READ_PER_FREED = 64;
    /** About the most that a compaction of one file's range reads, with RocksDB's default sizes. */
    private static final long PIECE_BYTES = 512 << 20;

    final Garbage garbage = new Garbage();
    private final RocksDB db;
    /** A file of level 0 can draw all of the next level into its compaction. */
    private final long baseLevelBytes;

    private final LongSupplier freeBytes;
    private final CompactRangeOptions options = new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
    private final AtomicBoolean urgent = new AtomicBoolean();
    private volatile List<String> problems = List.of();
    private volatile boolean compacting;
    private boolean begun;
    /** Whether the files may have deletes from before the start, for which no compaction was requested. */
    private boolean earlierDeletes = true;
    /** Whether this run has compacted anything. */
    private boolean advanced;
    /** The least free space that a compaction of this run has lacked; 0 for none. */
    private long lackedBytes;

    Reclaimer(RocksDB db, long baseLevelBytes, LongSupplier freeBytes) {
        this.db = db;
        this.baseLevelBytes = baseLevelBytes;
        this.freeBytes = freeBytes;
        options.setCanceled(false);
    }

    /** The free space with which a database of this size can be compacted, piece by piece. */
    static long spaceFor(long databaseBytes) {
        return spaceToRewrite(Math.min(databaseBytes, PIECE_BYTES));
    }

    /**
     * The garbage is only an estimate, which can be far too high, so the whole input must fit, with a margin for other
     * writes.
     */
    private static long spaceToRewrite(long read) {
        return read + read / 8 + MIN_BYTES;
    }

    /**
     * Whether a compaction runs, or was asked for and is not known to lack space. Space that is kept for one that does
     * not fit would only block other work. Thread safe.
     */
    boolean hasWork() {
        return compacting || (garbage.hasRequests() && problems.isEmpty());
    }

    /** Makes the next run compact a smaller share of garbage too. Thread safe. */
    void hurry() {
        urgent.set(true);
    }

    /** Has a line if the last run has only waited for free space. Thread safe. */
    List<String> problems() {
        return problems;
    }

    /** Blocks until its compactions have ended. */
    void run() throws RocksDBException {
        garbage.beginPeriod();
        boolean hurried = urgent.getAndSet(false);
        if (earlierDeletes && (hurried || !begun)) {
            findEarlierDeletes(hurried ? URGENT_READ_PER_FREED : MAX_READ_PER_FREED);
        }
        begun = true;
        advanced = false;
        lackedBytes = 0;
        for (Span range : garbage.takeRequests()) {
            compactInPieces(range);
        }
        compactGarbage(hurried);
        problems = advanced || lackedBytes == 0
                ? List.of()
                : List.of("cannot give the space of deleted data back: its disk has " + freeBytes.getAsLong()
                        + " bytes free, and the compaction needs " + lackedBytes
                        + "; free space, or enlarge the disk");
    }

    private void compactGarbage(boolean hurried) throws RocksDBException {
        if (garbage.bytesIn(ALL) < MIN_BYTES) {
            return;
        }
        int storedPerFreed = hurried ? URGENT_READ_PER_FREED : 2;
        int readPerFreed = hurried ? URGENT_READ_PER_FREED : MAX_READ_PER_FREED;
        List<Span> files = files(Sizes.of(db).expansion());
        if (storedPerFreed * garbage.bytesIn(ALL) >= overlap(files, ALL) + memtableBytes() && compact(ALL)) {
            return;
        }
        for (Span file : files) {
            long freed = garbage.bytesIn(file);
            if (freed >= MIN_BYTES
                    && storedPerFreed * freed >= file.bytes()
                    && readPerFreed * freed >= overlap(files, file)) {
                compact(file);
            }
        }
    }

    /** Each piece ends with a file, and frees space for the next. What does not fit waits for the next run. */
    private void compactInPieces(Span range) throws RocksDBException {
        for (Span rest = range; !compact(rest); ) {
            List<byte[]> ends = fileEndsIn(rest);
            int count = ends.size();
            while (count > 0 && !compact(new Span(rest.low(), ends.get(count - 1), 0))) {
                count /= 2;
            }
            if (count == 0) {
                garbage.request(rest);
                return;
            }
            rest = new Span(Keys.after(ends.get(count - 1)), rest.high(), 0);
        }
    }

    private List<byte[]> fileEndsIn(Span range) {
        return files(1).stream()
                .map(Span::high)
                .filter(end -> !Keys.isBefore(end, range.low()) && Keys.isBefore(end, range.high()))
                .sorted(Arrays::compareUnsigned)
                .toList();
    }

    /** A restart forgets the sizes of the deleted values, so they are taken to be average. */
    private void findEarlierDeletes(int readPerFreed) {
        List<LiveFileMetaData> files = db.getLiveFilesMetaData();
        long deleted = files.stream().mapToLong(LiveFileMetaData::numDeletions).sum();
        long values = files.stream().mapToLong(LiveFileMetaData::numEntries).sum() - deleted;
        earlierDeletes = deleted > 0 && overlap(files(1), ALL) >= MIN_BYTES;
        if (earlierDeletes && readPerFreed * deleted >= values) {
            earlierDeletes = false;
            garbage.request(ALL);
        }
    }

    /** Returns false if the disk lacks the room, because a compaction that fills it fails all later writes. */
    private boolean compact(Span range) throws RocksDBException {
        List<Span> files = files(1);
        long read = Math.min(overlap(files, ALL), overlap(files, garbage.cover(range)) + baseLevelBytes);
        long needed = spaceToRewrite(read + memtableBytes());
        if (freeBytes.getAsLong() < needed) {
            lackedBytes = lackedBytes == 0 ? needed : Math.min(lackedBytes, needed);
            return false;
        }
        Span all = garbage.take(range);
        problems = List.of();
        compacting = true;
        try {
            db.compactRange(db.getDefaultColumnFamily(), all.low(), all.high(), options);
        } finally {
            compacting = false;
        }
        advanced = true;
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

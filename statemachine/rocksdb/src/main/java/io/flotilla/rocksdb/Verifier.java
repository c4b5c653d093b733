package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.Filter;
import org.rocksdb.LRUCache;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBufferManager;

/**
 * One check of a database for damage, which it throws as {@link DamagedStateException} or as RocksDB's corruption. It
 * changes no file. It has its own small cache, so it neither evicts shared blocks nor trusts them.
 */
final class Verifier implements AutoCloseable {
    private static final long CACHE_BYTES = 1 << 20;

    private final Cache cache = new LRUCache(CACHE_BYTES, 0);
    private final Filter filter = new BloomFilter();
    private final WriteBufferManager memtables = new WriteBufferManager(0, cache);
    private final Options options;
    private final Path directory;

    Verifier(Options databaseOptions, Path directory) {
        this.directory = directory;
        this.options = new Options(databaseOptions).setCreateIfMissing(false).setWriteBufferManager(memtables);
        if (CheckedOptions.hasBlockTables(options)) {
            // The partitions of a filter are checked only when a table is opened with a filter policy and a cache.
            options.setTableFormatConfig(new BlockBasedTableConfig()
                    .setBlockCache(cache)
                    .setFilterPolicy(CheckedOptions.ignoresFilters(databaseOptions) ? null : filter));
        }
    }

    /**
     * Checks that the manifest is complete. RocksDB would open one that has lost its last records, and delete the table
     * files that they name.
     *
     * @return the last sequence number in the manifest
     */
    long checkBeforeOpen(DatabaseFiles files) throws IOException, RocksDBException {
        files.check();
        try (WalSequence wal = WalSequence.replayNothing();
                RocksDB tables = RocksDB.openReadOnly(options.setWalFilter(wal), directory.toString())) {
            long recorded = tables.getLatestSequenceNumber();
            if (wal.first() > recorded + 1 && !files.startWithEmptyWal()) {
                throw Failures.damage(
                        directory,
                        "the MANIFEST ends at write " + recorded + ", but the WAL starts at write " + wal.first());
            }
            if (recorded == 0
                    && wal.first() == 0
                    && !files.hasUnfinishedFlush()
                    && !files.endingWith(".sst").isEmpty()) {
                throw Failures.damage(directory, "the MANIFEST names none of the table files");
            }
            if (wal.first() == 0 && !files.hasUnfinishedFlush()) {
                checkUnnamedTables(tables, files);
            }
            return recorded;
        }
    }

    /**
     * Without a WAL to replay, a table outside the manifest is left over from a compaction, and holds nothing newer.
     */
    private void checkUnnamedTables(RocksDB tables, DatabaseFiles files) throws RocksDBException {
        Set<String> unnamed = new TreeSet<>(files.endingWith(".sst"));
        tables.getLiveFilesMetaData()
                .forEach(table -> unnamed.remove(table.fileName().replace("/", "")));
        for (String name : unnamed) {
            if (indexIn(name) > LastApplied.readFrom(tables).index()) {
                throw Failures.damage(directory, "the MANIFEST lacks the newer table file " + name);
            }
        }
    }

    private long indexIn(String table) {
        try (SstFileReader reader = new SstFileReader(options);
                ReadOptions reads = new ReadOptions()) {
            reader.open(directory.resolve(table).toString());
            try (SstFileReaderIterator first = reader.newIterator(reads)) {
                first.seekToFirst();
                return first.isValid() && Arrays.equals(first.key(), LastApplied.KEY)
                        ? LastApplied.atEndOf(first.value()).index()
                        : 0;
            }
        } catch (RocksDBException e) {
            return 0; // a compaction has not finished it
        }
    }

    /** Checks that a checkpoint opens with all its tables and at {@code index}, and that all its data can be read. */
    void checkCheckpoint(long index, StopSignal stop) throws IOException, RocksDBException, StoppedException {
        stop.throwIfStopped();
        DatabaseFiles files = new DatabaseFiles(directory);
        long recorded = checkBeforeOpen(files);
        options.setWalRecoveryMode(WALRecoveryMode.AbsoluteConsistency);
        try (WalSequence wal = WalSequence.readAfter(recorded);
                RocksDB copy = RocksDB.openReadOnly(options.setWalFilter(wal), directory.toString())) {
            long found = Objects.requireNonNullElse(wal.lastProgress(), LastApplied.readFrom(copy))
                    .index();
            if (found != index) {
                throw Failures.damage(directory, "the WAL ends at index " + found + " instead of " + index);
            }
            int named = copy.getLiveFilesMetaData().size();
            int linked = files.endingWith(".sst").size();
            if (named != linked) {
                throw Failures.damage(directory, "the MANIFEST names " + named + " table files instead of " + linked);
            }
            checkData(copy, stop);
        }
    }

    /** Passes on the application's rows in a checkpoint. They are known to be intact only when this returns. */
    LastApplied readCheckpoint(StopSignal stop, SnapshotView.RowSink<IOException> sink)
            throws IOException, RocksDBException, StoppedException {
        long recorded = checkBeforeOpen(new DatabaseFiles(directory));
        options.setWalRecoveryMode(WALRecoveryMode.AbsoluteConsistency);
        try (WalSequence wal = WalSequence.replayAfter(recorded);
                RocksDB copy = RocksDB.openReadOnly(options.setWalFilter(wal), directory.toString());
                ReadOptions reads = new ReadOptions().setTotalOrderSeek(true).setFillCache(false);
                RocksIterator cursor = copy.newIterator(reads)) {
            cursor.seekToFirst();
            if (cursor.isValid()) {
                if (!Arrays.equals(cursor.key(), LastApplied.KEY)) {
                    throw new IOException("the snapshot's database has no applied index; a state machine of another"
                            + " type has written it");
                }
                cursor.next();
            }
            for (; cursor.isValid(); cursor.next()) {
                stop.throwIfStopped();
                sink.accept(KeySpace.WHOLE.fromStored(cursor.key()), cursor.value());
            }
            cursor.status();
            return LastApplied.readFrom(copy);
        }
    }

    /** Tests the checksums of all table and blob files. {@code db} must not delete files meanwhile. */
    void checkData(RocksDB db, StopSignal stop) throws RocksDBException, StoppedException {
        boolean blockTables = CheckedOptions.hasBlockTables(options); // other tables have no checksums
        for (LiveFileMetaData table : blockTables ? db.getLiveFilesMetaData() : List.<LiveFileMetaData>of()) {
            stop.throwIfStopped();
            try (SstFileReader reader = new SstFileReader(options)) {
                reader.open(table.path() + table.fileName());
                reader.verifyChecksum();
            }
        }
        if (db.getLongProperty("rocksdb.num-blob-files") > 0) {
            readAllValues(db, stop); // RocksDB has no other way to verify a blob file
        }
    }

    private static void readAllValues(RocksDB db, StopSignal stop) throws RocksDBException, StoppedException {
        try (ReadOptions reads = new ReadOptions().setTotalOrderSeek(true).setFillCache(false);
                RocksIterator cursor = db.newIterator(reads)) {
            for (cursor.seekToFirst(); cursor.isValid(); cursor.next()) {
                stop.throwIfStopped();
            }
            cursor.status();
        }
    }

    @Override
    public void close() {
        options.close();
        memtables.close();
        filter.close();
        cache.close();
    }
}

package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Fills a database that nothing uses yet. It writes no WAL, so the directory is worthless until {@link #finish} has
 * returned. Used by one thread.
 */
final class NewDatabase implements AutoCloseable {
    private static final int BYTES_PER_WRITE = 256 << 10;

    final Path directory;

    private final RocksDbStores stores;
    private final CheckedOptions options;
    private final RocksDB db;
    private final WriteOptions writes;
    private final WriteBatch batch;

    /** @param directory exists, and is empty */
    NewDatabase(RocksDbStores stores, Path directory) throws RocksDBException {
        this.stores = stores;
        this.directory = directory;
        this.options = stores.newOptions();
        try {
            options.enforce(true); // the rows exist already, and the open reports an unsafe option
            options.setCreateIfMissing(true).setAvoidFlushDuringShutdown(true);
            this.db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException | RuntimeException e) {
            options.close();
            throw e;
        }
        this.writes = new WriteOptions().setDisableWAL(true);
        this.batch = new WriteBatch();
    }

    /** Keys in ascending order need no compaction. */
    void put(byte[] storedKey, byte[] value) throws IOException {
        try {
            batch.put(storedKey, value);
            if (batch.getDataSize() >= BYTES_PER_WRITE) {
                write();
            }
        } catch (RocksDBException e) {
            throw new IOException("RocksDB failed in " + directory + ": " + e.getMessage(), e);
        }
    }

    private void write() throws IOException, RocksDBException {
        stores.disk().requireRoomForCopy(directory);
        db.write(writes, batch);
        batch.clear();
    }

    /** Makes all rows durable, and reads them back. */
    void finish(StopSignal stop) throws IOException, RocksDBException, StoppedException {
        write();
        try (FlushOptions flush = new FlushOptions();
                Verifier verifier = new Verifier(options, directory)) {
            db.flush(flush);
            db.cancelAllBackgroundWork(true);
            verifier.checkData(db, stop);
        }
        DurableFiles.sync(directory);
    }

    @Override
    public void close() {
        batch.close();
        writes.close();
        db.close();
        options.close();
    }
}

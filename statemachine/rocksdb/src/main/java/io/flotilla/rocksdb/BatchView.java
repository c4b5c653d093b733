package io.flotilla.rocksdb;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatchWithIndex;

/** The writes of one batch of commands, on top of the stored state. */
final class BatchView extends View implements WriteView {
    final WriteBatchWithIndex writes = new WriteBatchWithIndex(true);

    private final RocksDB db;

    BatchView(RocksDB db) {
        this.db = db;
    }

    @Override
    byte @Nullable [] read(byte[] storedKey) throws RocksDBException {
        return writes.getFromBatchAndDB(db, reads, storedKey);
    }

    @Override
    RocksIterator newIterator() {
        return writes.newIteratorWithBase(db.newIterator(reads));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        try {
            writes.put(storedKey(key), Objects.requireNonNull(value, "value"));
        } catch (RocksDBException e) {
            throw Database.failure(e);
        }
    }

    @Override
    public void delete(byte[] key) {
        try {
            writes.delete(storedKey(key));
        } catch (RocksDBException e) {
            throw Database.failure(e);
        }
    }

    @Override
    public void close() {
        super.close();
        writes.close();
    }
}

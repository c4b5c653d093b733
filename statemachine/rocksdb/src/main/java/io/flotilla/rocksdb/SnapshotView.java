package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/** The state between two batches, which later updates do not change. */
final class SnapshotView extends View {
    private final RocksDB db;
    private final Snapshot snapshot;

    SnapshotView(RocksDB db) {
        this.db = db;
        this.snapshot = db.getSnapshot();
        reads.setSnapshot(snapshot);
    }

    @Override
    byte @Nullable [] read(byte[] storedKey) throws RocksDBException {
        return db.get(reads, storedKey);
    }

    @Override
    RocksIterator newIterator() {
        return db.newIterator(reads);
    }

    /**
     * Hashes the user's keys and values, and not the files, which differ among replicas. Any one thread may call it.
     */
    byte[] hash(StopSignal stop) throws RocksDBException, StoppedException, NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        ByteBuffer lengths = ByteBuffer.allocate(2 * Integer.BYTES);
        reads.setFillCache(false);
        try (RocksIterator cursor = newIterator()) {
            for (cursor.seek(new byte[] {USER_PREFIX}); cursor.isValid(); cursor.next()) {
                stop.throwIfStopped();
                byte[] key = cursor.key();
                byte[] value = cursor.value();
                digest.update(
                        lengths.clear().putInt(key.length).putInt(value.length).array());
                digest.update(key);
                digest.update(value);
            }
            cursor.status();
        }
        return digest.digest();
    }

    @Override
    public void close() {
        super.close();
        db.releaseSnapshot(snapshot);
    }
}

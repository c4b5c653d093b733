package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/** The state between two batches, which later updates do not change. */
final class SnapshotView extends View {
    private static final int SAMPLE_BYTES = 1 << 20;

    private final RocksDB db;
    private final Snapshot snapshot;

    /** Takes over {@code snapshot}. */
    SnapshotView(RocksDB db, Snapshot snapshot, Path directory, EmptyStarts emptyStarts, HotKey hotKey) {
        super(directory, emptyStarts, hotKey, snapshot.getSequenceNumber());
        this.db = db;
        this.snapshot = snapshot;
        reads.setSnapshot(snapshot);
    }

    @Override
    byte @Nullable [] read(byte[] storedKey) throws RocksDBException {
        return db.get(reads, storedKey);
    }

    @Override
    RocksIterator newIterator(ReadOptions options) {
        return db.newIterator(options);
    }

    @Override
    long writeCount() {
        return 0;
    }

    /** RocksDB also counts replaced values, so the sample tells which share of its figure is live. */
    @Override
    public long estimateBytes(byte[] from, byte @Nullable [] to) {
        long[] bytes = {0};
        List<byte[]> rest = new ArrayList<>();
        scan(from, to, (key, value) -> {
            if (bytes[0] >= SAMPLE_BYTES) {
                rest.add(Keys.stored(key));
                return false;
            }
            bytes[0] += (long) key.length + value.length;
            return true;
        });
        if (rest.isEmpty()) {
            return bytes[0];
        }
        try {
            Sizes sizes = Sizes.of(db);
            double live = Math.min(1, bytes[0] / Math.max(1, sizes.between(firstKey(from, to), rest.get(0))));
            return bytes[0] + (long) (live * sizes.between(rest.get(0), Keys.storedBound(to)));
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    /** The deleted keys before it are no part of the sample. */
    private byte[] firstKey(byte[] from, byte @Nullable [] to) {
        return collect(from, to, 1, (key, cursor) -> key).get(0);
    }

    /**
     * Hashes the user's keys and values, and not the files, which differ among replicas. Any one thread may call it.
     */
    byte[] hash(StopSignal stop) throws StoppedException, NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        ByteBuffer lengths = ByteBuffer.allocate(2 * Integer.BYTES);
        reads.setFillCache(false).setTotalOrderSeek(true);
        try (RocksIterator cursor = newIterator(reads)) {
            for (cursor.seek(Keys.stored(new byte[0])); cursor.isValid(); cursor.next()) {
                stop.throwIfStopped();
                byte[] key = cursor.key();
                byte[] value = cursor.value();
                digest.update(
                        lengths.clear().putInt(key.length).putInt(value.length).array());
                digest.update(key);
                digest.update(value);
            }
            cursor.status();
        } catch (RocksDBException e) {
            throw fail(e);
        }
        return digest.digest();
    }

    @Override
    void release() {
        super.release();
        db.releaseSnapshot(snapshot);
    }
}

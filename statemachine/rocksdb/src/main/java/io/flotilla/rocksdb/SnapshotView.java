package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** The state between two batches, which later updates do not change. */
final class SnapshotView extends View {
    private static final int SAMPLE_BYTES = 1 << 20;

    private final ChangedRows changed;

    /** @param state from {@link RowCache#retain} */
    SnapshotView(RowCache cache, RowCache.State state) {
        super(cache, state.stored(), state.version());
        this.changed = state.changed();
    }

    @Override
    ChangedRows changed() {
        return changed;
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
            Sizes sizes = Sizes.of(stored.db);
            double live = Math.min(1, bytes[0] / Math.max(1, size(sizes, firstKey(from, to), rest.get(0))));
            return bytes[0] + (long) (live * size(sizes, rest.get(0), Keys.storedBound(to)));
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    private double size(Sizes sizes, byte[] low, byte[] high) {
        return sizes.between(low, high) + changed.lengthBetween(low, high);
    }

    /** The deleted keys before it are no part of the sample. */
    private byte[] firstKey(byte[] from, byte @Nullable [] to) {
        return collect(from, to, 1, (key, cursor) -> key).get(0);
    }

    /**
     * Hashes the user's keys and values, and not the files, which differ among replicas. Any one thread may call it.
     * It reads only RocksDB, so the view must have no changed rows.
     */
    byte[] hash(StopSignal stop) throws StoppedException, NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        ByteBuffer lengths = ByteBuffer.allocate(2 * Integer.BYTES);
        try (ReadOptions reads =
                        new ReadOptions(stored.reads).setFillCache(false).setTotalOrderSeek(true);
                RocksIterator cursor = stored.db.newIterator(reads)) {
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
}

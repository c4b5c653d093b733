package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/** The state between two batches, which later updates do not change. */
final class SnapshotView extends View {
    private static final int SAMPLE_BYTES = 1 << 20;

    private final ChangedRows changed;

    /** Takes over the caller's use of the state's stored part. */
    SnapshotView(RowSource source, RowSource.State state) {
        super(source, state.stored(), state.version());
        this.changed = state.changed();
    }

    @Override
    ChangedRows changed() {
        return changed;
    }

    /** RocksDB's figures are compressed, and include replaced values. The sample tells what a byte of them is worth. */
    @Override
    public long estimateBytes(byte[] from, byte @Nullable [] to) {
        long[] bytes = {0};
        List<byte[]> rest = new ArrayList<>();
        scan(from, to, (key, value) -> {
            if (bytes[0] >= SAMPLE_BYTES) {
                rest.add(keys.stored(key));
                return false;
            }
            bytes[0] += (long) key.length + value.length;
            return true;
        });
        if (rest.isEmpty()) {
            return bytes[0];
        }
        Size sample = size(firstKey(from, to), rest.get(0));
        Size others = size(rest.get(0), keys.storedBound(to));
        double live = bytes[0] / Math.max(1.0, (double) sample.inFiles + sample.inMemory);
        return bytes[0] + (long) (live * others.inFiles + Math.min(1, live) * others.inMemory);
    }

    private record Size(long inFiles, long inMemory) {}

    /** Of the stored keys in {@code [low, high)}. It reads only the files at the two ends. */
    private Size size(byte[] low, byte[] high) {
        try (Slice from = new Slice(low);
                Slice to = new Slice(high)) {
            Range range = new Range(from, to);
            return new Size(
                    stored.db.getApproximateSizes(List.of(range), SizeApproximationFlag.INCLUDE_FILES)[0],
                    stored.db.getApproximateMemTableStats(range).size + changed.lengthBetween(low, high));
        }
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
        forEachRow(stop, (key, value) -> {
            // The first byte of a stored key has always been a part of the hash.
            digest.update(
                    lengths.clear().putInt(1 + key.length).putInt(value.length).array());
            digest.update(KeySpace.FIRST_BYTE);
            digest.update(key);
            digest.update(value);
        });
        return digest.digest();
    }

    /** Receives the application's keys and values. */
    interface RowSink<E extends Exception> {
        void accept(byte[] key, byte[] value) throws E;
    }

    /** Reads all rows, and leaves the block cache as it is. The conditions of {@link #hash} apply. */
    <E extends Exception> void forEachRow(StopSignal stop, RowSink<E> sink) throws StoppedException, E {
        try (Slice end = new Slice(keys.storedBound(null));
                ReadOptions reads = new ReadOptions(stored.reads)
                        .setFillCache(false)
                        .setTotalOrderSeek(true)
                        .setIterateUpperBound(end);
                RocksIterator cursor = stored.db.newIterator(reads)) {
            for (cursor.seek(keys.stored(new byte[0])); cursor.isValid(); cursor.next()) {
                stop.throwIfStopped();
                sink.accept(keys.fromStored(cursor.key()), cursor.value());
            }
            cursor.status();
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }
}

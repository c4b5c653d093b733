package io.flotilla.rocksdb;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;

/**
 * The keys of a {@link SharedDatabase}. Numbers are big-endian i64.
 *
 * <pre>
 * 00                               the last number that was issued before a sync, 0
 * 00 'c' group, replica, uid       the replica's copy, its applied index, its group time
 * 00 'd' copy                      empty: no replica has this copy, so its rows are to be deleted
 * 01 copy, key                     a row
 * </pre>
 */
final class Catalog {
    static final byte[] DEAD_COPIES = {0, 'd'};

    static final byte[] REPLICAS = {0, 'c'};

    /** What the catalog holds for a replica. */
    record Entry(long copy, LastApplied progress) {
        static Entry decode(byte[] value) {
            return new Entry(ByteBuffer.wrap(value).getLong(), LastApplied.atEndOf(value));
        }

        void addTo(WriteBatch batch, byte[] key) throws RocksDBException {
            batch.put(key, append(new byte[0], copy, progress.index(), progress.timeMs()));
        }
    }

    private Catalog() {}

    static byte[] keyOf(long groupId, long replicaId, long groupUid) {
        return append(REPLICAS, groupId, replicaId, groupUid);
    }

    /** The common start of a replica's keys, whatever the incarnation of its group. */
    static byte[] prefixOf(long groupId, long replicaId) {
        return append(REPLICAS, groupId, replicaId);
    }

    static long groupOf(byte[] key) {
        return ByteBuffer.wrap(key).getLong(REPLICAS.length);
    }

    /** The keys that start with {@code prefix}, with their values. */
    static List<ReadView.Entry> list(RocksDB db, byte[] prefix) throws RocksDBException {
        List<ReadView.Entry> rows = new ArrayList<>();
        try (Slice end = new Slice(Objects.requireNonNull(ReadView.prefixEnd(prefix)));
                ReadOptions reads = new ReadOptions().setTotalOrderSeek(true).setIterateUpperBound(end);
                RocksIterator cursor = db.newIterator(reads)) {
            for (cursor.seek(prefix); cursor.isValid(); cursor.next()) {
                rows.add(new ReadView.Entry(cursor.key(), cursor.value()));
            }
            cursor.status();
        }
        return rows;
    }

    static byte[] deadKeyOf(long copy) {
        return append(DEAD_COPIES, copy);
    }

    static long copyOfDeadKey(byte[] key) {
        return ByteBuffer.wrap(key).getLong(DEAD_COPIES.length);
    }

    static void addDead(WriteBatch batch, long copy) throws RocksDBException {
        batch.put(deadKeyOf(copy), new byte[0]);
    }

    private static byte[] append(byte[] start, long... numbers) {
        ByteBuffer bytes = ByteBuffer.wrap(Arrays.copyOf(start, start.length + numbers.length * Long.BYTES));
        bytes.position(start.length);
        for (long number : numbers) {
            bytes.putLong(number);
        }
        return bytes.array();
    }
}

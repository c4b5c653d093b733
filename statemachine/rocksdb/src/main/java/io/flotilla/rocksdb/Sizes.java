package io.flotilla.rocksdb;

import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * RocksDB's estimates of uncompressed sizes. They include the replaced and deleted values that are still stored.
 *
 * @param expansion the bytes of keys and values for each byte of a table file
 */
record Sizes(RocksDB db, double expansion) {
    static Sizes of(RocksDB db) throws RocksDBException {
        Map<String, String> tables = db.getMapProperty("rocksdb.aggregated-table-properties");
        ToLongFunction<String> figure = name -> Long.parseLong(tables.getOrDefault(name, "0"));
        long raw = figure.applyAsLong("raw_key_size")
                + figure.applyAsLong("raw_value_size")
                + db.getLongProperty("rocksdb.live-blob-file-size");
        long stored = figure.applyAsLong("data_size");
        return new Sizes(db, raw == 0 || stored == 0 ? 1 : raw / (double) stored);
    }

    /** Of the stored keys in {@code [low, high)}. */
    double between(byte[] low, byte[] high) {
        try (Slice from = new Slice(low);
                Slice to = new Slice(high)) {
            Range range = new Range(from, to);
            return expansion * db.getApproximateSizes(List.of(range), SizeApproximationFlag.INCLUDE_FILES)[0]
                    + db.getApproximateMemTableStats(range).size;
        }
    }
}

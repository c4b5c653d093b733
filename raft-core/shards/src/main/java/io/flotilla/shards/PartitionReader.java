package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;

/**
 * The rows of one routing key, as a lookup sees them. It is valid only during the call that received it.
 *
 * @since 0.8
 */
public interface PartitionReader extends ReadView {
    /**
     * Returns the partition behind the view that {@link PartitionMachine#lookup} has received.
     *
     * @throws ClassCastException for any other view
     */
    static PartitionReader of(ReadView view) {
        return (PartitionReader) view;
    }

    /** Returns a copy of the routing key. */
    byte[] key();

    /** Returns the routing key, decoded as UTF-8. */
    default String keyText() {
        return new String(key(), UTF_8);
    }
}

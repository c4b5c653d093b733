package io.flotilla.rocksdb;

/**
 * The view of an update. Its reads see all earlier writes, also those of the same command. The writes of a batch of
 * commands become visible to lookups together, with the applied index. The arrays are copied.
 */
public interface WriteView extends ReadView {
    /** Sets the value of a key. */
    void put(byte[] key, byte[] value);

    /** Removes a key, if it exists. */
    void delete(byte[] key);
}

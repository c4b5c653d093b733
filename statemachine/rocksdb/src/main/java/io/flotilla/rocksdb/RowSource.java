package io.flotilla.rocksdb;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** The rows of one state, as its {@link View}s read and commit them. Thread safe. */
interface RowSource {
    /**
     * The rows at one moment: changed rows on top of stored ones.
     *
     * @param unwritten the last batch of the active layer; null if every batch is frozen or in RocksDB
     * @param version rises with each batch; see {@link EmptyStarts}
     */
    record State(
            StoredState stored,
            ChangedRows changed,
            @Nullable LastApplied unwritten,
            long version) {}

    /** The database's directory, for messages. */
    Path directory();

    KeySpace keys();

    EmptyStarts emptyStarts();

    Garbage garbage();

    /** Returns a copy of the value that a view with these parts has. */
    byte @Nullable [] get(StoredState stored, ChangedRows changed, byte[] key) throws RocksDBException;

    /**
     * Makes a batch and its progress visible atomically.
     *
     * @param changed the rows of the state on which the batch began, with its writes
     * @param requests the ranges for which the batch has asked for a compaction
     */
    void commit(ChangedRows changed, LastApplied progress, List<Span> requests);

    /** Returns the exception for a failed read. */
    UncheckedIOException onFailure(RocksDBException cause);
}

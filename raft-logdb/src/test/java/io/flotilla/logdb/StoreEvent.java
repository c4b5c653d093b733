package io.flotilla.logdb;

import java.nio.file.Path;

/** A file operation or output line of a process that uses a store, in order of occurrence. */
sealed interface StoreEvent {
    /** Bytes were written; {@code flushed} if they were durable when the call returned. */
    @SuppressWarnings("ArrayRecordComponent") // a carrier, never compared
    record Written(String file, long offset, byte[] bytes, boolean flushed) implements StoreEvent {}

    /** All that was written to the file is durable. */
    record Flushed(String file) implements StoreEvent {}

    /** The file was opened, and made if it was not there. */
    record Made(String file) implements StoreEvent {}

    /** The file is gone. */
    record Deleted(String file) implements StoreEvent {}

    /** The file has another name now. */
    record Renamed(String from, String to) implements StoreEvent {}

    /** The names in a directory are durable. */
    record DirectoryFlushed(Path directory) implements StoreEvent {}

    /**
     * The process reported that it opened the store and found batches up to {@code number}; it may now rely on them.
     */
    record Opened(int number) implements StoreEvent {}

    /** The process reported batch {@code number} as durable. */
    record Said(int number) implements StoreEvent {}
}

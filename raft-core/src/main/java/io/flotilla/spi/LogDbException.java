package io.flotilla.spi;

import org.jspecify.annotations.Nullable;

/** A log store operation failed. */
public sealed class LogDbException extends Exception permits StoreFullException {
    /** The kind of failure. */
    public enum Reason {
        /** The memory map or the disk is full; nothing was written. */
        FULL,
        /** A write, flush or commit failed: the store is fenced and refuses every later call. */
        FENCED,
        /** Stored data is corrupt. */
        CORRUPT,
        /** The directory has a foreign or newer format. */
        FOREIGN,
        /** The directory cannot be opened: it is locked, read-only or not a directory. */
        UNUSABLE,
        /** The store is closed. */
        CLOSED
    }

    private final Reason reason;

    /** @param message gives the ids, indexes, file, expected value and remedy */
    public LogDbException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public LogDbException(Reason reason, String message) {
        this(reason, message, null);
    }

    public Reason reason() {
        return reason;
    }
}

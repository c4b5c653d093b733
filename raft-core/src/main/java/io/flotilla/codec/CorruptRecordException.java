package io.flotilla.codec;

/** Stored bytes, such as a membership entry or a metadata record, are corrupt. */
public final class CorruptRecordException extends RuntimeException {
    /** @param message what was found and what was expected */
    public CorruptRecordException(String message) {
        super(message);
    }
}

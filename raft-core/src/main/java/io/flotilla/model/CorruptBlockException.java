package io.flotilla.model;

/** An entry block is malformed or belongs to another group. */
public final class CorruptBlockException extends RuntimeException {
    /** @param message the actual and expected values */
    public CorruptBlockException(String message) {
        super(message);
    }
}

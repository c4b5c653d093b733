package io.flotilla.spi;

/** A peer sent a malformed frame. Its connection is closed; other peers are not affected. */
public final class BadFrameException extends Exception {
    /** @param message the actual and expected values */
    public BadFrameException(String message) {
        super(message, null, false, false); // no stack trace, because a peer controls how often this is thrown
    }
}

package io.flotilla.raft;

/** A protocol invariant was violated, and the replica must stop. The message gives the terms and indexes involved. */
public final class ProtocolError extends RuntimeException {
    public ProtocolError(String message) {
        super(message);
    }
}

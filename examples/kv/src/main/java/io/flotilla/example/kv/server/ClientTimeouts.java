package io.flotilla.example.kv.server;

/**
 * The timeouts of a client connection.
 *
 * @param requestMs from the first byte of a request to its last
 * @param idleMs between a response and the next request; {@link #UNLIMITED} to keep idle connections open
 * @param writeMs for the client to read a response
 */
public record ClientTimeouts(int requestMs, int idleMs, int writeMs) {
    /** Disables the idle timeout. */
    public static final int UNLIMITED = -1;
}

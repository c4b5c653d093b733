package io.flotilla.example.kv.server;

/**
 * How long a client may hold a connection.
 *
 * @param requestMs from the first byte of a request to its last
 * @param idleMs between an answer and the next request; {@link #UNLIMITED} to keep idle connections open
 * @param writeMs for a client to take its answer
 */
public record Patience(int requestMs, int idleMs, int writeMs) {
    /** Disables the idle timeout. */
    public static final int UNLIMITED = -1;
}

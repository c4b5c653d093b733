package io.flotilla.spi;

import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Callbacks from the transport to the engine. They run on the transport's threads, never concurrently for the same
 * host, and must not block.
 */
public interface TransportListener {
    /** Returns this host's encoded handshake frame for a connection to {@code hostId}. */
    byte[] handshake(String hostId);

    /**
     * Validates a received handshake frame, at either end of a connection.
     *
     * @param expectedHostId the host that was dialled; null at the accepting end
     * @param certifiedHostId the host id in the peer's certificate; null without TLS
     * @return the peer's host id, under which its frames will be delivered
     * @throws HandshakeRefusedException to send the reason to the peer and close the connection
     */
    String accept(
            DirectBuffer frame,
            int offset,
            int length,
            @Nullable String expectedHostId,
            @Nullable String certifiedHostId)
            throws HandshakeRefusedException;

    /**
     * Delivers a complete frame from a host whose handshake was accepted. The outer header and checksum are already
     * verified. The buffer is valid only during the call.
     *
     * @throws io.flotilla.spi.BadFrameException to close the connection; the transport counts the reason
     */
    void onFrame(String fromHostId, DirectBuffer buffer, int offset, int length) throws BadFrameException;

    /** Called after all frames of one network read have been delivered, so that the engine can wake its workers. */
    void onFramesEnd();

    /** The outbound connection to {@code hostId} is up. */
    void onConnected(String hostId);

    /** The outbound connection to {@code hostId} broke, or frames for it were dropped. */
    void onUnreachable(String hostId);

    /**
     * The host's process has probably ended: the outbound connection broke, the same address has refused a new TCP
     * connection or closed it before any handshake, and the host's own connection to this one is closed too. Called at
     * most once for each connection that broke, and after the last {@link #onFrame} of the closed connection. The
     * engine then replaces that host's leaders at once. With a transport that never calls this, it waits for the
     * election timeout.
     */
    default void onConnectionRefused(String hostId) {}

    /**
     * A dialled host has answered with HANDSHAKE_REFUSED. Called before {@link #onUnreachable}, and with TLS only if
     * that host has presented its own certificate.
     */
    default void onRefused(String hostId, HandshakeRefusedException.Reason reason, String text) {}

    /**
     * The address of a dialled host has accepted the connection, but has sent no handshake before the handshake timeout
     * or the transport's shutdown, as a paused process does. Called before {@link #onUnreachable}, or before {@link
     * Transport#close} returns.
     */
    default void onUnanswered(String hostId) {}

    /**
     * Returns how long a connection may make no progress before the transport should replace it, in nanoseconds. It
     * changes with the election timeouts and the round trips. The default is three seconds.
     */
    default long progressTimeoutNs() {
        return 3_000_000_000L;
    }
}

package io.flotilla.spi;

import org.jspecify.annotations.Nullable;

/** Takes over the connections of clients from a host's transport. */
@FunctionalInterface
public interface ClientAcceptor {
    /**
     * Called for a connection whose first frame is a handshake on the client lane. That frame is then delivered to the
     * returned listener. Runs on a thread of the transport, and must not block.
     *
     * @param certifiedName the client's name in its certificate; null without TLS
     * @throws HandshakeRefusedException to send the reason to the client and close the connection
     */
    ClientChannel.Listener accept(ClientChannel channel, @Nullable String certifiedName)
            throws HandshakeRefusedException;
}

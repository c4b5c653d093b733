package io.flotilla.transport;

import io.flotilla.spi.TransportException;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Creates a host's client and server TLS handlers from its current credentials, and owns the handshake thread. */
final class TlsContexts implements AutoCloseable {
    private final TlsCredentials credentials;
    private final HandshakeSteps steps;
    private final int handshakeTimeoutMs;

    /** Reads the files and checks that the certificate is this host's own. */
    TlsContexts(NettyTransportConfig.TlsFiles files, String deployment, String hostId, int handshakeTimeoutMs)
            throws TransportException {
        this.handshakeTimeoutMs = handshakeTimeoutMs;
        this.credentials = new TlsCredentials(
                files, read -> requireOwnCertificate(files, read, deployment, hostId), InstantSource.system());
        this.steps = new HandshakeSteps(hostId);
    }

    private static void requireOwnCertificate(
            NettyTransportConfig.TlsFiles files, CertificateFiles read, String deployment, String hostId)
            throws TransportException {
        try {
            String certified = PeerCertificate.hostId(read.chain()[0], deployment);
            if (!certified.equals(hostId)) {
                throw new TransportException(
                        "tls.cert " + files.certificate() + " belongs to host " + certified + ", this host is "
                                + hostId,
                        null);
            }
        } catch (SSLPeerUnverifiedException e) {
            throw new TransportException("tls.cert " + files.certificate() + ": " + e.getMessage(), e);
        }
    }

    /** Creates the TLS handler for an inbound connection from {@code remote}. */
    SslHandler serverHandler(Channel channel, InetAddress remote) {
        return withHandshakeTimeout(credentials.serverHandler(channel.alloc(), steps.executorFor(channel, remote)));
    }

    /**
     * Creates the TLS handler for an outbound connection. The peer's certificate must be valid for the name or address
     * that was dialled.
     */
    SslHandler clientHandler(Channel channel, HostAddress dialled) {
        return withHandshakeTimeout(credentials.clientHandler(
                channel.alloc(), dialled.hostWithoutScope(), dialled.port(), steps.executorFor(channel, null)));
    }

    /** The number of connections with a queued handshake step. */
    int waitingSteps() {
        return steps.queuedCount();
    }

    /** Checks for renewed files on the handshake thread. */
    void scheduleReload() {
        steps.run(credentials::look);
    }

    /** As {@link TlsCredentials#warnings}. */
    List<String> warnings() {
        return credentials.warnings();
    }

    @Override
    public void close() {
        steps.close();
    }

    private SslHandler withHandshakeTimeout(SslHandler handler) {
        handler.setHandshakeTimeoutMillis(handshakeTimeoutMs);
        return handler;
    }
}

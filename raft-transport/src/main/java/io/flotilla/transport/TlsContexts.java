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
        this.credentials =
                new TlsCredentials(files, read -> requireOwn(files, read, deployment, hostId), InstantSource.system());
        this.steps = new HandshakeSteps(hostId);
    }

    private static void requireOwn(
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

    /** For a connection that was accepted from {@code remote}. */
    SslHandler server(Channel channel, InetAddress remote) {
        return bounded(credentials.server(channel.alloc(), steps.of(channel, remote)));
    }

    /** For a dialled connection; the certificate must be valid for the name or address that was dialled. */
    SslHandler client(Channel channel, HostAddress dialled) {
        return bounded(credentials.client(
                channel.alloc(), dialled.hostWithoutScope(), dialled.port(), steps.of(channel, null)));
    }

    /** Connections that wait for a step of their handshake. */
    int waitingSteps() {
        return steps.waiting();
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

    private SslHandler bounded(SslHandler handler) {
        handler.setHandshakeTimeoutMillis(handshakeTimeoutMs);
        return handler;
    }
}

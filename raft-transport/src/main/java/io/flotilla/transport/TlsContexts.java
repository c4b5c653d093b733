package io.flotilla.transport;

import io.flotilla.spi.TransportException;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a host's client and server TLS handlers from its current credentials, and owns the handshake thread. Thread
 * safe.
 */
final class TlsContexts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);

    private final String hostId;
    private final PeerCertificate.HostIds hostIds;
    private final int handshakeTimeoutMs;

    /** Null if the application supplies its own managers. */
    private final @Nullable TlsCredentials credentials;

    /** Null with PEM files. */
    private final @Nullable ManagerCalls managerCalls;

    private final HandshakeSteps steps;

    /** Null once closed. Guarded by {@code this}, so that no handler is made from released contexts. */
    private @Nullable TlsEndpoints endpoints;

    private boolean closed;

    /** Reads the files and checks that the certificate is this host's own. */
    TlsContexts(NettyTransportConfig.TlsFiles files, String deployment, String hostId, int handshakeTimeoutMs)
            throws TransportException {
        this.hostId = hostId;
        this.hostIds = certificate -> PeerCertificate.hostId(certificate, deployment);
        this.handshakeTimeoutMs = handshakeTimeoutMs;
        this.managerCalls = null;
        this.credentials = new TlsCredentials(files, read -> use(files, read), InstantSource.system());
        this.steps = new HandshakeSteps(hostId);
    }

    /** Checks that the key manager has this host's own certificate. */
    TlsContexts(NettyTransportConfig.TlsManagers managers, String hostId, int handshakeTimeoutMs)
            throws TransportException {
        this.hostId = hostId;
        this.hostIds = PeerCertificate.hostIdsFrom(managers.hostIdOf());
        this.handshakeTimeoutMs = handshakeTimeoutMs;
        this.credentials = null;
        this.managerCalls = new ManagerCalls(hostId, handshakeTimeoutMs);
        try {
            ApplicationKeys keys = new ApplicationKeys(managers.keyManager(), hostIds, hostId, managerCalls);
            String problem = keys.problem();
            if (problem != null) {
                throw new SSLException(problem);
            }
            replaceEndpoints(TlsEndpoints.of(keys, new ApplicationTrust(managers.trustManager(), managerCalls)));
        } catch (SSLException | RuntimeException e) {
            managerCalls.close();
            throw new TransportException("the TLS managers cannot be used: " + e.getMessage(), e);
        }
        this.steps = new HandshakeSteps(hostId);
    }

    /** Returns null if the configuration has no TLS. */
    static @Nullable TlsContexts of(NettyTransportConfig config, TransportContext context) throws TransportException {
        NettyTransportConfig.TlsFiles files = config.tls();
        NettyTransportConfig.TlsManagers managers = config.tlsManagers();
        int timeoutMs = context.limits.handshakeTimeoutMs();
        if (files != null) {
            return new TlsContexts(files, context.deployment, context.hostId, timeoutMs);
        }
        return managers == null ? null : new TlsContexts(managers, context.hostId, timeoutMs);
    }

    private void use(NettyTransportConfig.TlsFiles files, CertificateFiles read) throws TransportException {
        requireOwnCertificate("tls.cert " + files.certificate(), read.chain()[0]);
        try {
            replaceEndpoints(TlsEndpoints.of(read));
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw CertificateFiles.unusable(files, e);
        }
    }

    private void requireOwnCertificate(String source, X509Certificate certificate) throws TransportException {
        try {
            String certified = hostIds.of(certificate);
            if (!certified.equals(hostId)) {
                throw new TransportException(
                        source + " belongs to host " + certified + ", this host is " + hostId, null);
            }
        } catch (SSLPeerUnverifiedException e) {
            throw new TransportException(source + ": " + e.getMessage(), e);
        }
    }

    private synchronized void replaceEndpoints(TlsEndpoints next) {
        if (closed) {
            next.release();
            return;
        }
        TlsEndpoints previous = endpoints;
        endpoints = next;
        if (previous == null || !previous.provider().equals(next.provider())) {
            LOG.info("host {} runs TLS with {}", hostId, next.provider());
        }
        if (previous != null) {
            previous.release();
        }
    }

    /** The contexts for new connections. */
    synchronized TlsEndpoints endpoints() {
        if (endpoints == null) {
            throw new IllegalStateException("the transport is closed");
        }
        return endpoints;
    }

    /** Creates the TLS handler for an inbound connection from {@code remote}. */
    synchronized SslHandler serverHandler(Channel channel, InetAddress remote) {
        return prepare(channel, endpoints().serverHandler(channel.alloc(), steps.executorFor(channel, remote)));
    }

    /** Creates the TLS handler for an outbound connection. */
    synchronized SslHandler clientHandler(Channel channel, HostAddress dialled) {
        return prepare(channel, endpoints().clientHandler(channel.alloc(), dialled, steps.executorFor(channel, null)));
    }

    private SslHandler prepare(Channel channel, SslHandler handler) {
        channel.attr(PeerCertificate.HOST_IDS).set(hostIds);
        // Netty's timeout would wait on the event loop for a step that waits for a manager. The connection has its own.
        handler.setHandshakeTimeoutMillis(managerCalls == null ? handshakeTimeoutMs : 0);
        // The outbox has packed the small frames already. Netty would split and merge its buffers into pieces of 16
        // KiB.
        handler.setWrapDataSize(0);
        return handler;
    }

    /** The number of connections with a queued handshake step. */
    int waitingSteps() {
        return steps.queuedCount();
    }

    /** Checks for renewed files on the handshake thread. */
    void scheduleReload() {
        if (credentials != null) {
            steps.run(credentials::look);
        }
    }

    /** As {@link TlsCredentials#warnings}. */
    List<String> warnings() {
        return credentials == null ? List.of() : credentials.warnings();
    }

    @Override
    public synchronized void close() {
        steps.close();
        if (managerCalls != null) {
            managerCalls.close();
        }
        closed = true;
        if (endpoints != null) {
            endpoints.release();
            endpoints = null;
        }
    }
}

package io.flotilla.transport;

import io.flotilla.spi.TransportException;
import io.flotilla.transport.internal.CertificateFiles;
import io.flotilla.transport.internal.OwnCertificate;
import io.flotilla.transport.internal.PeerCertificate;
import io.flotilla.transport.internal.TlsCredentials;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the TLS handlers of a host or a client from its current credentials, and owns the handshake thread. Thread
 * safe.
 */
final class TlsContexts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);
    private static final long RELOAD_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final OwnCertificate own;
    private final PeerCertificate.Rule rule;
    private final int handshakeTimeoutMs;

    /** Null if the application supplies its own managers. */
    private final @Nullable TlsCredentials credentials;

    /** Null with PEM files. */
    private final @Nullable ManagerCalls managerCalls;

    private final @Nullable ApplicationKeys keys;

    /** Why the key manager had no usable certificate at the last check; null if it had one. */
    private volatile @Nullable String keyProblem;

    private final HandshakeSteps steps;

    /** Null once closed. Guarded by {@code this}, so that no handler is made from released contexts. */
    private @Nullable TlsEndpoints endpoints;

    /** When the credentials were last checked for changes. Owned by the event loop. */
    private long checkedNs;

    private boolean closed;

    /** Reads a host's files and checks that the certificate is its own. */
    TlsContexts(NettyTransportConfig.TlsFiles files, String deployment, String hostId, int handshakeTimeoutMs)
            throws TransportException {
        this(files, deployment, hostId, handshakeTimeoutMs, new HandshakeSteps(hostId));
    }

    private TlsContexts(
            NettyTransportConfig.TlsFiles files,
            String deployment,
            @Nullable String hostId,
            int handshakeTimeoutMs,
            HandshakeSteps steps)
            throws TransportException {
        this.rule = PeerCertificate.ruleOf(deployment);
        this.own = new OwnCertificate(rule, hostId);
        this.handshakeTimeoutMs = handshakeTimeoutMs;
        this.managerCalls = null;
        this.keys = null;
        this.steps = steps;
        this.credentials = new TlsCredentials(files, read -> use(files, read, deployment), InstantSource.system());
    }

    /** Checks that the key manager has a certificate of this host or client. */
    private TlsContexts(
            NettyTransportConfig.TlsManagers managers,
            @Nullable String hostId,
            int handshakeTimeoutMs,
            HandshakeSteps steps)
            throws TransportException {
        this.rule = PeerCertificate.ruleOf(managers);
        this.own = hostId == null && managers.clientNameOf() == null
                ? OwnCertificate.ofUnnamedClient(managers)
                : new OwnCertificate(rule, hostId);
        this.handshakeTimeoutMs = handshakeTimeoutMs;
        this.credentials = null;
        this.managerCalls = hostId == null ? ManagerCalls.direct() : ManagerCalls.onThreads(hostId, handshakeTimeoutMs);
        this.steps = steps;
        try {
            ApplicationTrust trust = new ApplicationTrust(managers.trustManager(), managerCalls);
            keys = new ApplicationKeys(managers.keyManager(), own, trust, managerCalls);
            trust.probe(keys.requireOwnChain(), own);
            replaceEndpoints(own.isClient() ? TlsEndpoints.ofClient(keys, trust) : TlsEndpoints.of(keys, trust));
        } catch (SSLException | RuntimeException e) {
            managerCalls.close();
            throw new TransportException("the TLS managers cannot be used: " + e.getMessage(), e);
        }
    }

    /** The contexts of a host; null if the configuration has no TLS. */
    static @Nullable TlsContexts of(NettyTransportConfig config, TransportContext context) throws TransportException {
        return create(config, context, context.hostId, new HandshakeSteps(context.hostId));
    }

    /** The contexts of a client; null if the configuration has no TLS. */
    static @Nullable TlsContexts ofClient(NettyTransportConfig config, TransportContext context)
            throws TransportException {
        return create(config, context, null, new HandshakeSteps(NettyClientTransport.NAME));
    }

    private static @Nullable TlsContexts create(
            NettyTransportConfig config, TransportContext context, @Nullable String hostId, HandshakeSteps steps)
            throws TransportException {
        NettyTransportConfig.TlsFiles files = config.tls();
        NettyTransportConfig.TlsManagers managers = config.tlsManagers();
        int timeoutMs = context.limits.handshakeTimeoutMs();
        TlsContexts contexts;
        if (files != null) {
            contexts = new TlsContexts(files, context.deployment, hostId, timeoutMs, steps);
        } else if (managers != null) {
            contexts = new TlsContexts(managers, hostId, timeoutMs, steps);
        } else {
            return null;
        }
        contexts.checkedNs = context.clock.nanoTime();
        return contexts;
    }

    /** The remedy for a client that has a host's certificate. */
    static String clientRemedy(String deployment) {
        return "use a certificate with the URI flotilla://" + deployment
                + "/client/<name>, or with custom managers one that the servers' clientNameOf accepts";
    }

    private void use(NettyTransportConfig.TlsFiles files, CertificateFiles read, String deployment)
            throws TransportException {
        requireOwnCertificate("the certificate file " + files.certificate(), read.chain()[0], deployment);
        try {
            replaceEndpoints(own.isClient() ? TlsEndpoints.ofClient(read) : TlsEndpoints.of(read));
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            throw CertificateFiles.unusable(files, e);
        }
    }

    private void requireOwnCertificate(String source, X509Certificate certificate, String deployment)
            throws TransportException {
        try {
            PeerCertificate.Identity other = own.otherHolder(certificate);
            if (other != null) {
                throw new TransportException(
                        source + " belongs to " + other
                                + (own.isClient()
                                        ? ", and this is a client: " + clientRemedy(deployment)
                                        : ", this host is " + own.hostId()),
                        null);
            }
        } catch (SSLPeerUnverifiedException e) {
            throw new TransportException(source + ": " + e.getMessage(), e);
        }
        for (boolean server : own.ends()) {
            String problem = own.usageProblem(certificate, server);
            if (problem != null) {
                throw new TransportException(source + ": " + problem, null);
            }
        }
    }

    private synchronized void replaceEndpoints(TlsEndpoints next) {
        if (closed) {
            next.release();
            return;
        }
        TlsEndpoints previous = endpoints;
        endpoints = next;
        if (!own.isClient() && (previous == null || !previous.provider().equals(next.provider()))) {
            LOG.info("{} runs TLS with {}", own, next.provider());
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
        channel.attr(PeerCertificate.RULE).set(rule);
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

    /** Calls {@link #scheduleReload} once a minute. Call it periodically, on the event loop. */
    void reloadIfDue(long nowNs) {
        if (nowNs - checkedNs > RELOAD_INTERVAL_NS) {
            checkedNs = nowNs;
            scheduleReload();
        }
    }

    /** Checks for renewed files, or that the key manager still has a usable certificate, on the handshake thread. */
    void scheduleReload() {
        if (credentials != null) {
            steps.run(credentials::look);
        } else {
            steps.run(this::checkKeys);
        }
    }

    private void checkKeys() {
        try {
            Objects.requireNonNull(keys).requireOwnChain();
            keyProblem = null;
        } catch (SSLException | RuntimeException e) {
            String problem = "new TLS connections fail: " + e.getMessage();
            if (keyProblem == null && !Thread.currentThread().isInterrupted()) {
                LOG.warn("{}", problem);
            }
            keyProblem = problem;
        }
    }

    /** As {@link TlsCredentials#warnings}, or the problem of the key manager. */
    List<String> warnings() {
        if (credentials == null) {
            return Stream.ofNullable(keyProblem).toList();
        }
        // A client's certificate may come from a CA that only the servers trust.
        return Stream.concat(
                        credentials.warnings().stream(),
                        Stream.ofNullable(own.isClient() ? null : credentials.distrust()))
                .toList();
    }

    Optional<Instant> expiry() {
        return Optional.ofNullable(credentials).map(TlsCredentials::expiry);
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

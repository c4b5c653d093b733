package io.flotilla.transport;

import io.flotilla.config.EngineConfig;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a {@link NettyTransport}. Without TLS, only loopback addresses are allowed unless {@code insecure} is
 * set.
 *
 * @param tls PEM files for mutual TLS 1.3; null for plaintext
 * @param insecure allows plaintext on any address; cannot be combined with {@code tls}
 * @param eventLoopThreads number of threads, 1..64; the first handles all connections, and agents are spread over all
 * @param limits size limits and timeouts
 */
public record NettyTransportConfig(
        @Nullable TlsFiles tls, boolean insecure, int eventLoopThreads, TransportLimits limits) {
    private static final int MAX_THREADS = 64;

    /**
     * PEM files, read when the transport is created. Replaced files are used for new connections within about a minute.
     *
     * @param ca the CA certificates that peers must chain to
     * @param certificate this host's certificate, followed by any intermediates. It needs the URI subject alternative
     *     name (SAN) {@code flotilla://<deployment>/<hostId>}, and DNS or IP SANs for its addresses
     * @param key the private key, as unencrypted PKCS#8
     */
    public record TlsFiles(Path ca, Path certificate, Path key) {}

    public NettyTransportConfig {
        if (tls != null && insecure) {
            throw new IllegalArgumentException("tls and insecure are mutually exclusive: choose one");
        }
        if (eventLoopThreads < 1 || eventLoopThreads > MAX_THREADS) {
            throw new IllegalArgumentException(
                    "eventLoopThreads must be within 1.." + MAX_THREADS + ", not " + eventLoopThreads);
        }
    }

    /** Plaintext between loopback addresses; anything else is refused. */
    public static NettyTransportConfig loopback() {
        return new NettyTransportConfig(null, false, defaultThreads(), TransportLimits.DEFAULT);
    }

    /** Plaintext on any address. Anyone who can reach the port can impersonate any host. */
    public static NettyTransportConfig plaintext() {
        return new NettyTransportConfig(null, true, defaultThreads(), TransportLimits.DEFAULT);
    }

    /** Mutual TLS. */
    public static NettyTransportConfig mutualTls(Path ca, Path certificate, Path key) {
        return new NettyTransportConfig(
                new TlsFiles(ca, certificate, key), false, defaultThreads(), TransportLimits.DEFAULT);
    }

    /** Returns a copy with the given number of event loop threads, 1..64. */
    public NettyTransportConfig withEventLoopThreads(int threads) {
        return new NettyTransportConfig(tls, insecure, threads, limits);
    }

    /** Returns a copy with the given limits. */
    public NettyTransportConfig withLimits(TransportLimits newLimits) {
        return new NettyTransportConfig(tls, insecure, eventLoopThreads, newLimits);
    }

    /** One event loop for each step worker of the default engine settings. */
    private static int defaultThreads() {
        return EngineConfig.forThisMachine().stepWorkers();
    }
}

package io.flotilla.transport;

import io.flotilla.transport.internal.CertificateFiles;
import io.flotilla.transport.internal.FullHandshakes;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The server and client contexts for one set of credentials. They may own native memory, which is freed once this
 * object is {@linkplain #release released} and its last connection has closed.
 *
 * @param server null for a client
 * @param provider names the implementation, for the log
 * @param checksAddress whether a server's certificate must be valid for the dialled address
 */
record TlsEndpoints(@Nullable SslContext server, SslContext client, String provider, boolean checksAddress) {

    static TlsEndpoints of(CertificateFiles files) throws GeneralSecurityException, IOException {
        X509ExtendedTrustManager trust = files.trustManager();
        return choose(
                SslContextBuilder.forServer(files.key(), files.chain()).trustManager(trust),
                SslContextBuilder.forClient()
                        .keyManager(files.key(), files.chain())
                        .trustManager(new HostNameTrust(trust)),
                files.authorities(),
                true);
    }

    /** This trust manager gets no engine, so the provider does not limit the algorithms of the CAs. */
    static TlsEndpoints of(ApplicationKeys keys, ApplicationTrust trust) throws SSLException {
        return choose(
                SslContextBuilder.forServer(keys).trustManager(trust),
                SslContextBuilder.forClient().keyManager(keys).trustManager(trust),
                new X509Certificate[0],
                false);
    }

    static TlsEndpoints ofClient(CertificateFiles files) throws GeneralSecurityException, IOException {
        return ofClient(SslContextBuilder.forClient()
                .keyStoreType(CertificateFiles.KEY_STORE_TYPE)
                .keyManager(files.key(), files.chain())
                .trustManager(files.trustManager()));
    }

    static TlsEndpoints ofClient(ApplicationKeys keys, ApplicationTrust trust) throws SSLException {
        return ofClient(SslContextBuilder.forClient().keyManager(keys).trustManager(trust));
    }

    /** A client uses the JDK's provider: with no server certificate, it cannot test whether BoringSSL would work. */
    private static TlsEndpoints ofClient(SslContextBuilder client) throws SSLException {
        return new TlsEndpoints(
                null,
                FullHandshakes.build(client.endpointIdentificationAlgorithm(null), SslProvider.JDK),
                "the JDK's provider",
                false);
    }

    private static TlsEndpoints choose(
            SslContextBuilder server, SslContextBuilder client, X509Certificate[] authorities, boolean checksAddress)
            throws SSLException {
        return TlsProvider.choose(
                (provider, description) -> build(server, client, provider, description, checksAddress), authorities);
    }

    private static TlsEndpoints build(
            SslContextBuilder server,
            SslContextBuilder client,
            SslProvider provider,
            String description,
            boolean checksAddress)
            throws SSLException {
        SslContext accepting = FullHandshakes.build(server.clientAuth(ClientAuth.REQUIRE), provider);
        try {
            SslContext dialling = FullHandshakes.build(
                    client.endpointIdentificationAlgorithm(checksAddress ? "HTTPS" : null), provider);
            return new TlsEndpoints(accepting, dialling, description, checksAddress);
        } catch (SSLException | RuntimeException e) {
            ReferenceCountUtil.release(accepting);
            throw e;
        }
    }

    /** The handler of an inbound connection. It requires a trusted client certificate. */
    SslHandler serverHandler(ByteBufAllocator allocator, Executor steps) {
        return FullHandshakes.withoutTickets(Objects.requireNonNull(server).newHandler(allocator, steps));
    }

    /** The handler of an outbound connection. */
    SslHandler clientHandler(ByteBufAllocator allocator, HostAddress dialled, Executor steps) {
        SslHandler handler = client.newHandler(allocator, dialled.hostWithoutScope(), dialled.port(), steps);
        if (checksAddress) {
            HostNameTrust.prepare(handler.engine());
        }
        return handler;
    }

    /** Call once. No handler may be created afterwards. */
    void release() {
        ReferenceCountUtil.release(server);
        ReferenceCountUtil.release(client);
    }
}

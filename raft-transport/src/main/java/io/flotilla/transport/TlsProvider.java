package io.flotilla.transport;

import io.flotilla.transport.internal.NettyStatics;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.ImmediateExecutor;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Chooses the implementation of TLS. BoringSSL copies less than the JDK's provider, but supports fewer algorithms and
 * parses certificates more strictly. So it runs only if it completes a handshake with the host's own credentials.
 *
 * <p>BoringSSL needs an exportable RSA, P-256 or P-384 key. The JDK's provider also runs if a CA has a key other than
 * RSA or EC.
 */
final class TlsProvider {
    private static final String NATIVE_NAME = "BoringSSL";
    private static final Set<String> NATIVE_CA_KEYS = Set.of("RSA", "RSASSA-PSS", "EC");

    /** TLS 1.3 needs two round trips at most. */
    private static final int MAX_ROUND_TRIPS = 4;

    /** Builds the contexts for a provider. {@code description} is for the log. */
    @FunctionalInterface
    interface Builder {
        TlsEndpoints build(SslProvider provider, String description) throws SSLException;
    }

    private TlsProvider() {}

    /** @param authorities the CAs that may have signed the certificates of peers */
    static TlsEndpoints choose(Builder builder, X509Certificate[] authorities) throws SSLException {
        if (!NettyStatics.call(OpenSsl::isAvailable) || !NATIVE_NAME.equals(OpenSsl.versionString())) {
            return withJdk(builder, "netty-tcnative-boringssl-static is absent or turned off");
        }
        if (!Arrays.stream(authorities)
                .allMatch(ca -> NATIVE_CA_KEYS.contains(ca.getPublicKey().getAlgorithm()))) {
            return withJdk(builder, "BoringSSL needs CAs with RSA or EC keys");
        }
        TlsEndpoints endpoints = null;
        try {
            // Unlike OPENSSL, this frees native memory at once, and not in a finalizer.
            endpoints = builder.build(SslProvider.OPENSSL_REFCNT, NATIVE_NAME);
            connectToItself(endpoints);
            return endpoints;
        } catch (Exception e) { // a channel also throws checked exceptions
            if (endpoints != null) {
                endpoints.release();
            }
            return withJdk(builder, "BoringSSL cannot use this host's certificate: " + e.getMessage());
        }
    }

    private static TlsEndpoints withJdk(Builder builder, String reason) throws SSLException {
        return builder.build(SslProvider.JDK, "the JDK's provider, because " + reason);
    }

    private static void connectToItself(TlsEndpoints endpoints) throws SSLException {
        EmbeddedChannel server = new EmbeddedChannel();
        EmbeddedChannel client = new EmbeddedChannel();
        try {
            SslHandler accepting = endpoints.serverHandler(server.alloc(), ImmediateExecutor.INSTANCE);
            server.pipeline().addLast(accepting);
            SslHandler dialling = endpoints.client().newHandler(client.alloc());
            SSLParameters withoutAddress = dialling.engine().getSSLParameters();
            withoutAddress.setEndpointIdentificationAlgorithm("");
            dialling.engine().setSSLParameters(withoutAddress);
            client.pipeline().addLast(dialling);
            for (int i = 0; i < MAX_ROUND_TRIPS; i++) {
                deliver(client, server);
                deliver(server, client);
            }
            if (!accepting.handshakeFuture().isSuccess()
                    || !dialling.handshakeFuture().isSuccess()) {
                throw new SSLException("the handshake did not complete");
            }
        } finally {
            discard(server);
            discard(client);
        }
    }

    private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
        for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
        }
    }

    /** Removing the handler frees its engine. */
    private static void discard(EmbeddedChannel channel) {
        if (channel.pipeline().get(SslHandler.class) != null) {
            channel.pipeline().remove(SslHandler.class);
        }
        channel.releaseOutbound();
        channel.releaseInbound();
    }
}

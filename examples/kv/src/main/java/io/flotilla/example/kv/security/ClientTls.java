package io.flotilla.example.kv.security;

import io.flotilla.server.settings.TextFile;
import io.flotilla.transport.internal.PemFile;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** TLS for clients of a node's HTTP port. */
public final class ClientTls {
    private ClientTls() {}

    /** Reads PEM files. Without a certificate and key, the client only verifies the server. */
    public static SSLContext context(Path ca, @Nullable Path certificate, @Nullable Path key) throws IOException {
        return context(ca, certificate, key, null);
    }

    /** @param serverName the name that servers must have in their certificate; null for the name that is dialled */
    static SSLContext context(Path ca, @Nullable Path certificate, @Nullable Path key, @Nullable String serverName)
            throws IOException {
        try {
            SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
            if (serverName == null) {
                builder.trustManager(open(ca).certificates());
            } else {
                builder.trustManager(new NamedServerTrust(trust(ca), serverName));
            }
            if (certificate != null && key != null) {
                X509Certificate[] chain = open(certificate).certificates();
                builder.keyManager(open(key).key(chain[0].getPublicKey()), chain);
            }
            return ((JdkSslContext) builder.build()).context();
        } catch (IllegalArgumentException | GeneralSecurityException e) {
            throw new IOException("a TLS file cannot be used: " + e.getMessage(), e);
        }
    }

    private static PemFile open(Path file) throws IOException {
        return new PemFile("the TLS file " + file, TextFile.readBytes(file));
    }

    private static X509TrustManager trust(Path ca) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Certificate each : open(ca).certificates()) {
            store.setCertificateEntry(Integer.toString(store.size()), each);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }
}

package io.flotilla.example.kv.security;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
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
                useAuthorities(builder, ca);
            } else {
                builder.trustManager(new NamedServerTrust(trust(ca), serverName));
            }
            if (certificate != null && key != null) {
                useKey(builder, certificate, key);
            }
            return ((JdkSslContext) builder.build()).context();
        } catch (IllegalArgumentException | GeneralSecurityException e) {
            throw new IOException("a TLS file cannot be used: " + e.getMessage(), e);
        }
    }

    private static void useAuthorities(SslContextBuilder builder, Path ca) throws IOException {
        try {
            builder.trustManager(PemFile.open(ca));
        } catch (IllegalArgumentException e) {
            throw new IOException("the TLS file " + ca + " cannot be used (expected PEM): " + e.getMessage(), e);
        }
    }

    private static void useKey(SslContextBuilder builder, Path certificate, Path key) throws IOException {
        try {
            builder.keyManager(PemFile.open(certificate), PemFile.open(key));
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "the TLS files " + certificate + " and " + key
                            + " cannot be used (expected PEM, with an unencrypted PKCS#8 key): " + e.getMessage(),
                    e);
        }
    }

    private static X509TrustManager trust(Path ca) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Certificate each : PemFile.certificates(ca)) {
            store.setCertificateEntry(Integer.toString(store.size()), each);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }
}

package io.flotilla.example.kv.security;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** TLS for clients of a node's HTTP port. */
public final class ClientTls {
    private ClientTls() {}

    /** Reads PEM files. Without a certificate and key, the client only verifies the server. */
    public static SSLContext context(Path ca, @Nullable Path certificate, @Nullable Path key) throws IOException {
        try {
            SslContextBuilder builder =
                    SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(ca.toFile());
            if (certificate != null && key != null) {
                builder.keyManager(certificate.toFile(), key.toFile());
            }
            return ((JdkSslContext) builder.build()).context();
        } catch (IllegalArgumentException e) {
            throw new IOException("a TLS file cannot be used: " + e.getMessage(), e);
        }
    }
}

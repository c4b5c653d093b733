package io.flotilla.transport.internal;

import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.internal.tcnative.SSL;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/**
 * Turns off the resumption of TLS 1.3 sessions, which would admit a certificate that has since expired or been revoked.
 * Neither provider has a setting for that in one context.
 */
public final class FullHandshakes {
    public static final String PROTOCOL = "TLSv1.3";

    /**
     * RFC 8446 §4.6.1 limits a ticket's lifetime to seven days. With a longer timeout, the JDK neither issues nor keeps
     * tickets. A short one does not help, because the JDK does not apply it to its stateless tickets.
     */
    private static final long JDK_TIMEOUT_SECONDS = TimeUnit.DAYS.toSeconds(8);

    private FullHandshakes() {}

    /** Builds a context for TLS 1.3 that keeps no sessions. Pass its server handlers to {@link #withoutTickets}. */
    public static SslContext build(SslContextBuilder builder, SslProvider provider) throws SSLException {
        SslContext context = builder.sslProvider(provider)
                .protocols(PROTOCOL)
                .sessionTimeout(provider == SslProvider.JDK ? JDK_TIMEOUT_SECONDS : 1)
                .sessionCacheSize(1) // 0 would mean the default
                .build();
        if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
            sessions.setSessionCacheEnabled(false);
        }
        return context;
    }

    /** Netty turns on BoringSSL's tickets in each new engine. */
    public static SslHandler withoutTickets(SslHandler server) {
        if (server.engine() instanceof ReferenceCountedOpenSslEngine engine) {
            SSL.setOptions(engine.sslPointer(), SSL.SSL_OP_NO_TICKET);
        }
        return server;
    }
}

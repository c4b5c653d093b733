package io.flotilla.example.kv.server;

import io.flotilla.spi.TransportException;
import io.flotilla.transport.NettyTransportConfig;
import io.flotilla.transport.internal.TlsCredentials;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Server-side TLS 1.3 with the node's certificate. A client certificate must be signed by the same CA; its name is not
 * checked here.
 */
public final class ServerTls implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);
    private static final int HANDSHAKE_MS = 10_000;
    private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long RELOAD_SECONDS = 5;

    private final TlsCredentials credentials;
    private final ClientAuth clientAuth;
    /** Built from the most recently loaded credentials. */
    private volatile JdkSslContext context;

    /** Runs the expensive handshake steps and the reloads off the event loops. */
    private final ScheduledExecutorService thread;

    private final HandshakeQueue handshakes;

    private final AtomicLong failures = new AtomicLong();
    private final AtomicLong loggedNs = new AtomicLong(System.nanoTime() - PAUSE_NS);

    /**
     * Reads the PEM files. Replaced files are reloaded in the background within 5 s.
     *
     * @param key PKCS#8 without a password
     * @throws IOException if a file cannot be used
     */
    public ServerTls(Path ca, Path certificate, Path key) throws IOException {
        this(ca, certificate, key, ClientAuth.REQUIRE);
    }

    /**
     * Like {@link #ServerTls(Path, Path, Path)}. With {@link ClientAuth#OPTIONAL}, clients may connect without a
     * certificate.
     */
    public ServerTls(Path ca, Path certificate, Path key, ClientAuth clientAuth) throws IOException {
        this.clientAuth = clientAuth;
        try {
            credentials = TlsCredentials.read(new NettyTransportConfig.TlsFiles(ca, certificate, key));
        } catch (TransportException e) {
            throw new IOException(e.getMessage(), e);
        }
        context = contextOf(credentials.context());
        thread = new ScheduledThreadPoolExecutor(
                1, new DefaultThreadFactory("kv-tls", true), new ThreadPoolExecutor.DiscardPolicy());
        handshakes = new HandshakeQueue(thread);
        var unused = thread.scheduleWithFixedDelay(credentials::look, RELOAD_SECONDS, RELOAD_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns the handler to install first on a new connection. */
    public SslHandler handler(Channel channel) {
        InetAddress remote = channel.remoteAddress() instanceof InetSocketAddress socket
                ? socket.getAddress()
                : InetAddress.getLoopbackAddress();
        SslHandler handler = context().newHandler(channel.alloc(), handshakes.executorFor(channel, remote));
        handler.setHandshakeTimeoutMillis(HANDSHAKE_MS);
        var unused = handler.handshakeFuture().addListener(done -> {
            if (!done.isSuccess() && !(done.cause() instanceof ClosedChannelException)) {
                log(channel, done.cause());
            }
        });
        return handler;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private JdkSslContext context() {
        SSLContext inForce = credentials.context();
        JdkSslContext made = context;
        if (made.context() != inForce) {
            made = contextOf(inForce);
            context = made;
        }
        return made;
    }

    private JdkSslContext contextOf(SSLContext jdk) {
        return new JdkSslContext(
                jdk,
                false,
                null,
                IdentityCipherSuiteFilter.INSTANCE,
                null,
                clientAuth,
                new String[] {"TLSv1.3"},
                false);
    }

    /** Logs at most once a second, because unauthenticated clients can cause any number of failures. */
    private void log(Channel channel, Throwable cause) {
        long count = failures.incrementAndGet();
        long now = System.nanoTime();
        long last = loggedNs.get();
        if (now - last >= PAUSE_NS && loggedNs.compareAndSet(last, now)) {
            // Netty's message quotes the plaintext, which may hold a secret.
            String reason = cause instanceof NotSslRecordException ? "the client sent plaintext" : cause.toString();
            LOG.warn("TLS handshake with {} failed: {} ({} failures so far)", channel.remoteAddress(), reason, count);
        }
    }
}

package io.flotilla.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.resolver.NoopAddressResolverGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens connections to other hosts. DNS lookups may block, so they run on a separate thread, which exits when idle. */
final class Dialler implements AutoCloseable {
    /** Finds the addresses of a name; may block. */
    @FunctionalInterface
    interface Resolver {
        InetAddress[] lookUp(String host) throws UnknownHostException;
    }

    /** Receives a lookup's addresses, or an empty list and the problem. Called on the event loop. */
    @FunctionalInterface
    interface Resolved {
        void done(List<InetAddress> addresses, String problem);
    }

    private static final int MAX_LOOKUPS = 256;
    private static final long IDLE_SECONDS = 10;

    private final SocketOptions options;
    private final EventLoops loops;
    private final @Nullable TlsContexts tls;
    private final Resolver resolver;
    private final ThreadPoolExecutor lookups;

    Dialler(SocketOptions options, EventLoops loops, @Nullable TlsContexts tls, Resolver resolver, String hostId) {
        this.resolver = resolver;
        this.options = options;
        this.loops = loops;
        this.tls = tls;
        this.lookups = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(MAX_LOOKUPS),
                new DefaultThreadFactory("flotilla-dns-" + hostId, true));
        lookups.allowCoreThreadTimeOut(true);
    }

    boolean isTls() {
        return tls != null;
    }

    ByteBufAllocator allocator() {
        return options.allocator();
    }

    /** The first address of a name. Blocks. */
    InetAddress lookUp(String host) throws UnknownHostException {
        return resolver.lookUp(host)[0];
    }

    /** Resolves the address and calls {@code whenDone} on {@code loop}; at once for a literal address. */
    void resolve(HostAddress address, EventLoop loop, Resolved whenDone) {
        InetAddress literal = address.literal();
        if (literal != null) {
            whenDone.done(List.of(literal), "");
            return;
        }
        try {
            lookups.execute(() -> {
                List<InetAddress> found = List.of();
                String problem = "";
                try {
                    found = List.of(resolver.lookUp(address.host()));
                } catch (UnknownHostException | SecurityException e) {
                    problem = ConnectionHandler.messageOf(e);
                }
                deliver(loop, whenDone, found, problem);
            });
        } catch (RejectedExecutionException e) {
            whenDone.done(List.of(), "too many pending DNS lookups");
        }
    }

    /** Starts connecting. The peer's certificate must be valid for the configured address, not the resolved one. */
    ChannelFuture connect(DialRound.Target target, ChannelHandler handler, EventLoop loop) {
        TlsContexts contexts = tls;
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .channel(loops.socketChannel())
                .resolver(NoopAddressResolverGroup.INSTANCE)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (contexts != null) {
                            channel.pipeline().addLast(contexts.clientHandler(channel, target.dialled()));
                        }
                        channel.pipeline().addLast(handler);
                    }
                });
        options.apply(bootstrap);
        return bootstrap.connect(
                new InetSocketAddress(target.resolved(), target.dialled().port()));
    }

    @Override
    public void close() {
        lookups.shutdownNow();
    }

    private static void deliver(EventLoop loop, Resolved whenDone, List<InetAddress> found, String problem) {
        try {
            loop.execute(() -> whenDone.done(found, problem));
        } catch (RejectedExecutionException e) {
            return; // the transport has closed, so the result is not needed
        }
    }
}

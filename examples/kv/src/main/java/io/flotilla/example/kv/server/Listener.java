package io.flotilla.example.kv.server;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Accepts a limited number of connections on a port, on its own event loops or on shared ones. */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class Listener implements AutoCloseable {
    /** A full backlog drops new connections, including those of probes, for a second or more. */
    private static final int BACKLOG = 4096;

    private static final int CLOSE_MS = 3_000;
    private static final long CLOSE_POLL_NS = 5_000_000;

    /** A client that got a response this recently may have sent another request, which is not read yet. */
    private static final long IDLE_GRACE_NS = 250_000_000;

    private final String protocol;
    private final ConnectionLimit limit;
    private final Initializer initializer;
    /** Null if the event loops are shared. */
    private final @Nullable EventLoopGroup group;

    private final ChannelGroup open = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
    private final Channel listener;

    /** Sets up the pipeline of a new connection. */
    @FunctionalInterface
    public interface Initializer {
        /**
         * Adds the handlers, which must call {@link ConnectionLimit#admit} before they serve a client. Auto-read is
         * off.
         */
        void initialize(ChannelPipeline pipeline);
    }

    private Listener(
            String protocol,
            InetSocketAddress address,
            ServerBootstrap server,
            @Nullable EventLoopGroup group,
            int maxConnections,
            Initializer initializer)
            throws IOException {

        this.protocol = protocol;
        this.limit = new ConnectionLimit(maxConnections);
        this.initializer = initializer;
        this.group = group;
        this.listener = bind(server, address);
    }

    /**
     * Listens on new event loops. Blocks until the address is bound.
     *
     * @param protocol the name for threads and error messages
     * @param address port 0 selects a free port
     * @param threads number of event loops, at least 1
     * @param maxConnections see {@link ConnectionLimit}
     * @throws IOException if the address cannot be bound
     */
    public static Listener start(
            String protocol, InetSocketAddress address, int threads, int maxConnections, Initializer initializer)
            throws IOException {
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(
                threads, new DefaultThreadFactory(protocol.toLowerCase(Locale.ROOT), true), NioIoHandler.newFactory());
        ServerBootstrap server = new ServerBootstrap().group(group).channel(NioServerSocketChannel.class);
        try {
            return new Listener(protocol, address, server, group, maxConnections, initializer);
        } catch (IOException e) {
            group.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS);
            throw e;
        }
    }

    /**
     * Listens on shared event loops, which outlive the listener.
     *
     * @param server a bootstrap with only its event loops and channel type set
     */
    public static Listener start(
            String protocol,
            InetSocketAddress address,
            ServerBootstrap server,
            int maxConnections,
            Initializer initializer)
            throws IOException {
        return new Listener(protocol, address, server, null, maxConnections, initializer);
    }

    /** Starts a listener on a particular set of event loops. */
    @FunctionalInterface
    public interface Loops {
        Listener listen(String protocol, InetSocketAddress address, int maxConnections, Initializer initializer)
                throws IOException;
    }

    /** Gives each listener its own event loops. */
    public static Loops own(int threads) {
        return (protocol, address, max, initializer) -> start(protocol, address, threads, max, initializer);
    }

    /** Event loops that outlive the listeners. */
    public static Loops shared(Supplier<ServerBootstrap> servers) {
        return (protocol, address, max, initializer) -> start(protocol, address, servers.get(), max, initializer);
    }

    /** Returns the bound port. */
    public int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Stops listening, lets requests in flight finish, and closes every connection. Blocks for a bounded time. */
    @Override
    public void close() {
        listener.close().awaitUninterruptibly(CLOSE_MS);
        long untilNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MS);
        while (closeIdle() && System.nanoTime() - untilNs < 0) {
            LockSupport.parkNanos(CLOSE_POLL_NS);
        }
        if (group == null) {
            open.close().awaitUninterruptibly(CLOSE_MS);
        } else {
            group.shutdownGracefully(0, CLOSE_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(CLOSE_MS);
        }
    }

    /** Closes idle connections, and marks busy ones to close after their next response. Returns whether any is busy. */
    private boolean closeIdle() {
        boolean anyBusy = false;
        long nowNs = System.nanoTime();
        for (Channel channel : open) {
            long idleNs = TimeoutHandler.idleSinceNs(channel);
            if (idleNs != TimeoutHandler.BUSY && nowNs - idleNs > IDLE_GRACE_NS) {
                channel.close();
                continue;
            }
            anyBusy = true;
            TimeoutHandler watch = channel.pipeline().get(TimeoutHandler.class);
            if (watch != null) {
                watch.closeAfterNextResponse();
            }
        }
        return anyBusy;
    }

    private Channel bind(ServerBootstrap server, InetSocketAddress address) throws IOException {
        ServerBootstrap bootstrap = server.option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        accept(channel);
                    }
                });
        var bound = bootstrap.bind(address).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(
                    protocol + " cannot listen on " + address.getHostString() + ":" + address.getPort() + ": "
                            + bound.cause().getMessage(),
                    bound.cause());
        }
        return bound.channel();
    }

    private void accept(SocketChannel channel) {
        limit.add(channel);
        initializer.initialize(channel.pipeline());
        open.add(channel);
    }
}

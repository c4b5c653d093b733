package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoop;
import io.netty.resolver.NoopAddressResolverGroup;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/** Opens connections to other hosts. DNS lookups may block, so each name gets a thread, which exits when idle. */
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
    private static final String TOO_MANY = "too many pending DNS lookups";

    private final SocketOptions options;
    private final EventLoops loops;
    private final @Nullable TlsContexts tls;
    private final Resolver resolver;
    private final ThreadPoolExecutor lookups;

    /** The dials that wait for each name that is being looked up. Guarded by itself. */
    private final Map<String, List<Resolved>> waiting = new HashMap<>();

    /** @param owner names the threads */
    Dialler(SocketOptions options, EventLoops loops, @Nullable TlsContexts tls, Resolver resolver, String owner) {
        this.resolver = resolver;
        this.options = options;
        this.loops = loops;
        this.tls = tls;
        this.lookups = HelperThread.perTask("flotilla-dns-" + owner, MAX_LOOKUPS);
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
        String name = address.host();
        synchronized (waiting) {
            List<Resolved> dials = waiting.computeIfAbsent(name, unused -> new ArrayList<>());
            if (dials.size() == MAX_LOOKUPS) {
                deliver(loop, whenDone, List.of(), TOO_MANY);
                return;
            }
            dials.add((found, problem) -> deliver(loop, whenDone, found, problem));
            if (dials.size() > 1) {
                return;
            }
        }
        try {
            lookups.execute(() -> runLookup(name));
        } catch (RejectedExecutionException e) {
            endLookup(name, List.of(), lookups.isShutdown() ? "the transport is closed" : TOO_MANY);
        }
    }

    private void runLookup(String name) {
        try {
            endLookup(name, List.of(resolver.lookUp(name)), "");
        } catch (UnknownHostException | RuntimeException e) {
            endLookup(name, List.of(), ConnectionHandler.messageOf(e));
        }
    }

    private void endLookup(String name, List<InetAddress> found, String problem) {
        List<Resolved> dials;
        synchronized (waiting) {
            dials = Objects.requireNonNull(waiting.remove(name));
        }
        dials.forEach(dial -> dial.done(found, problem));
    }

    /**
     * Starts connecting, and closes the handler if that fails. A host checks the peer's certificate against the
     * configured address, not the resolved one.
     */
    void connect(DialRound.Target target, ConnectionHandler handler, EventLoop loop) {
        unwatched(open(target, handler, loop).addListener(done -> {
            if (done.isSuccess()) {
                return;
            }
            String problem = "cannot reach " + target.dialled() + ": " + ConnectionHandler.messageOf(done.cause());
            if (loop.inEventLoop()) {
                if (done.cause() instanceof ConnectException && !(done.cause() instanceof ConnectTimeoutException)) {
                    handler.onConnectionRefused();
                }
                handler.close(CloseReason.IO, problem);
            } else { // out of file descriptors: Netty has no channel, and reports on another thread
                execute(loop, () -> handler.close(CloseReason.IO, problem));
            }
        }));
    }

    private ChannelFuture open(DialRound.Target target, ChannelHandler handler, EventLoop loop) {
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
        execute(loop, () -> whenDone.done(found, problem));
    }

    private static void execute(EventLoop loop, Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            return; // the transport has closed, so the result is not needed
        }
    }
}

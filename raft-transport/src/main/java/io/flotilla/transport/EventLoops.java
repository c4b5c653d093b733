package io.flotilla.transport;

import io.flotilla.transport.internal.NettyStatics;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of one transport: native epoll when the platform has it, NIO otherwise. */
final class EventLoops {
    private static final Logger LOGGER = LoggerFactory.getLogger(NettyTransport.class);
    private static final long STOP_SECONDS = 5;

    private final String hostId;
    private final MultiThreadIoEventLoopGroup group;
    private final List<EventLoop> loops = new ArrayList<>();
    private final boolean isNative;
    private volatile boolean anyEnded;

    EventLoops(String hostId, int threads) {
        this.hostId = hostId;
        isNative = NettyStatics.call(Epoll::isAvailable);
        IoHandlerFactory factory = isNative ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        group = new MultiThreadIoEventLoopGroup(
                threads,
                new DefaultThreadFactory("flotilla-net-" + hostId, true) {
                    @Override
                    public Thread newThread(Runnable loop) {
                        return super.newThread(() -> {
                            try {
                                loop.run();
                            } finally {
                                anyEnded = true;
                            }
                        });
                    }
                },
                factory);
        group.forEach(executor -> loops.add((EventLoop) executor));
    }

    /** Creates a server bootstrap on these event loops. It is not bound and has no handlers. */
    ServerBootstrap server() {
        return new ServerBootstrap().group(group).channel(serverChannel());
    }

    /** True if sockets take the options of native epoll. */
    boolean isNative() {
        return isNative;
    }

    /**
     * Whether the thread of some loop has ended. Netty ends a loop that throws, for example on a full heap, and only
     * logs that.
     */
    boolean hasEndedThread() {
        return anyEnded;
    }

    /** The loop that carries all connections. */
    EventLoop network() {
        return loops.get(0);
    }

    List<EventLoop> all() {
        return loops;
    }

    Class<? extends ServerChannel> serverChannel() {
        return isNative ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    Class<? extends Channel> socketChannel() {
        return isNative ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    /** Runs a last task on the network loop, and waits a bounded time for it. */
    void runAndWait(Runnable task) {
        EventLoop loop = network();
        if (loop.inEventLoop()) {
            task.run();
            return;
        }
        Promise<Boolean> done = loop.newPromise();
        try {
            loop.execute(() -> {
                try {
                    task.run();
                } finally {
                    done.trySuccess(true);
                }
            });
            if (!done.awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS)) {
                LOGGER.warn("[{}] the event loop is busy; its connections close later", hostId);
            }
        } catch (RejectedExecutionException e) {
            LOGGER.debug("[{}] the event loop is gone", hostId);
        }
    }

    /** Stops the threads. Waits a bounded time for them, unless the caller is one of these threads. */
    void close() {
        var ended = group.shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS);
        if (loops.stream().noneMatch(EventLoop::inEventLoop)) {
            ended.awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS);
        }
    }
}

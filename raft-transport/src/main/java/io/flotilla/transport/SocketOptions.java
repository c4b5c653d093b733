package io.flotilla.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;

/** How sockets are set up at both ends. */
record SocketOptions(ByteBufAllocator allocator, int connectTimeoutMs, int userTimeoutMs) {
    /** Holds a burst of clients, so that the kernel does not drop a peer's attempt. The kernel may lower it. */
    private static final int BACKLOG = 4096;

    private static final int MAX_CONNECT_TIMEOUT_MS = 5_000;
    /** Limits Netty's write buffer. Further frames wait in the outbox, where control frames overtake data. */
    private static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /**
     * @param userTimeoutMs TCP_USER_TIMEOUT, or 0 if it is not supported. Without it, a path that silently drops
     *     packets goes unnoticed for about 15 minutes, because light traffic fits in the socket buffer
     */
    static SocketOptions of(int connectTimeoutMs, int userTimeoutMs) {
        // Netty's adaptive allocator frees fewer chunks, but holds up to four times the memory.
        return new SocketOptions(PooledByteBufAllocator.DEFAULT, connectTimeoutMs, userTimeoutMs);
    }

    static SocketOptions of(TransportLimits limits, boolean withUserTimeout) {
        return of(
                Math.min(MAX_CONNECT_TIMEOUT_MS, limits.handshakeTimeoutMs()),
                withUserTimeout ? limits.silenceTimeoutMs() : 0);
    }

    void apply(Bootstrap bootstrap) {
        bootstrap
                .option(ChannelOption.ALLOCATOR, allocator)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectTimeoutMs)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK);
        if (userTimeoutMs > 0) {
            bootstrap.option(EpollChannelOption.TCP_USER_TIMEOUT, userTimeoutMs);
        }
    }

    void apply(ServerBootstrap bootstrap) {
        bootstrap
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.ALLOCATOR, allocator)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true);
    }
}

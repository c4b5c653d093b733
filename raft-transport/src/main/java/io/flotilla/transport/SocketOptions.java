package io.flotilla.transport;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;

/** How sockets are set up at both ends. */
record SocketOptions(ByteBufAllocator allocator, int connectTimeoutMs, int userTimeoutMs) {
    private static final int BACKLOG = 256;
    private static final int MIN_READ_BYTES = 2 << 10;
    private static final int FIRST_READ_BYTES = 16 << 10;
    private static final int MAX_READ_BYTES = 256 << 10;

    /**
     * The maximum socket reads per poll. It must be high enough to move a backlog into the engine's queue. Only there
     * can the engine see the backlog, postpone its timeouts, and let host-level heartbeats (pulses) overtake it.
     */
    private static final int READS_PER_POLL = 16;
    /** Limits Netty's write buffer. Further frames wait in the outbox, where control frames overtake data. */
    private static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /**
     * @param userTimeoutMs TCP_USER_TIMEOUT, or 0 if it is not supported. Without it, a path that silently drops
     *     packets goes unnoticed for about 15 minutes, because light traffic fits in the socket buffer
     */
    static SocketOptions of(int connectTimeoutMs, int userTimeoutMs) {
        return new SocketOptions(PooledByteBufAllocator.DEFAULT, connectTimeoutMs, userTimeoutMs);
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
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, FIRST_READ_BYTES, MAX_READ_BYTES)
                                .maxMessagesPerRead(READS_PER_POLL));
    }
}

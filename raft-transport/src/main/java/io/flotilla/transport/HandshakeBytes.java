package io.flotilla.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Stands before TLS and ends a connection that sends more than any handshake takes: while a step waits, all that comes is kept.
 * Leaves once TLS is done. Owned by the event loop.
 */
final class HandshakeBytes extends ChannelInboundHandlerAdapter {
    /** Twice what the JDK takes as one message of a handshake. */
    static final int MAX_BYTES = 64 * 1024;

    private final ConnectionHandler connection;
    private int bytes;

    HandshakeBytes(ConnectionHandler connection) {
        this.connection = connection;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (connection.isSecured()) {
            ctx.pipeline().remove(this);
        } else {
            ByteBuf in = (ByteBuf) message;
            bytes += in.readableBytes();
            if (bytes > MAX_BYTES) {
                in.release();
                connection.close(
                        CloseReason.TLS,
                        "TLS: more than " + MAX_BYTES + " bytes received before the handshake completed");
                return;
            }
        }
        ctx.fireChannelRead(message);
    }
}

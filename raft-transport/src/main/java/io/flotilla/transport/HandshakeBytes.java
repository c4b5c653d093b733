package io.flotilla.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Precedes the TLS handler, and closes a connection that sends more than any handshake needs. The TLS handler would
 * buffer all of it while a handshake step is queued. Removes itself once TLS is established. Owned by the event loop.
 */
final class HandshakeBytes extends ChannelInboundHandlerAdapter {
    /** Twice the JDK's limit for one handshake message. */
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

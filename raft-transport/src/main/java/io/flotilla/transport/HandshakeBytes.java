package io.flotilla.transport;

import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Precedes the TLS handler, and closes a connection that sends more than any handshake needs. The TLS handler would
 * buffer all of it while a handshake step is queued. Also refuses a handshake in plaintext.
 * Removes itself once TLS is established. Owned by the event loop.
 */
final class HandshakeBytes extends ChannelInboundHandlerAdapter {
    /** Twice the JDK's limit for one handshake message. */
    static final int MAX_BYTES = 64 * 1024;

    private static final int TLS_HANDSHAKE_RECORD = 0x1603;

    private final ConnectionHandler connection;
    private int bytes;

    HandshakeBytes(ConnectionHandler connection) {
        this.connection = connection;
    }

    /** Whether a connection's first bytes are those of TLS. As the length of a frame, they would be too large. */
    static boolean beginsTls(ByteBuf in) {
        int at = in.readerIndex();
        return in.readableBytes() > Short.BYTES
                && in.getShort(at) == TLS_HANDSHAKE_RECORD
                && in.getByte(at + Short.BYTES) != 0;
    }

    private static boolean beginsHandshakeFrame(ByteBuf in) {
        int at = in.readerIndex();
        return in.readableBytes() >= FrameCodec.HEADER_LENGTH
                && in.getUnsignedIntLE(at + FrameCodec.LENGTH_OFFSET) <= FrameType.HANDSHAKE.maxBytes()
                && in.getByte(at + FrameCodec.VERSION_OFFSET) == FrameCodec.VERSION
                && in.getByte(at + FrameCodec.TYPE_OFFSET) == FrameType.HANDSHAKE.code();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (connection.isSecured()) {
            ctx.pipeline().remove(this);
        } else {
            ByteBuf in = (ByteBuf) message;
            if (bytes == 0 && beginsHandshakeFrame(in)) {
                in.release();
                connection.refuseTlsMismatch(
                        CloseReason.TLS,
                        "the accepting side requires TLS, and the dialling side uses plaintext: configure mutual TLS"
                                + " (ca, certificate, key) on both");
                return;
            }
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

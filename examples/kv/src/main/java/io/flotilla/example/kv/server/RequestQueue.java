package io.flotilla.example.kv.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.flow.FlowControlHandler;

/** Holds decoded messages until the {@link ClientConnection} asks for them. Owned by the connection's event loop. */
public final class RequestQueue extends FlowControlHandler {
    private long received;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
        received++;
        super.channelRead(ctx, message);
    }

    /** The number of messages that have entered the queue. */
    long received() {
        return received;
    }
}

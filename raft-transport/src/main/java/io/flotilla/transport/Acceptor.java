package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Listens for and accepts connections. */
final class Acceptor {
    private Acceptor() {}

    /** Starts listening. If an accept fails, for example for lack of file descriptors, Netty retries after a second. */
    static ChannelFuture bind(
            InetSocketAddress address,
            TransportContext context,
            SocketOptions options,
            EventLoops loops,
            @Nullable TlsContexts tls,
            InboundConnections inbound) {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops.network(), loops.network())
                .channel(loops.serverChannel())
                .handler(new AcceptErrors(context))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        admit(channel, context, tls, inbound);
                    }
                });
        options.apply(bootstrap);
        return bootstrap.bind(address);
    }

    /** Builds the pipeline of a new connection, or closes the connection if too many are open. */
    static void admit(
            Channel channel, TransportContext context, @Nullable TlsContexts tls, InboundConnections inbound) {
        InetAddress remote = channel.remoteAddress() instanceof InetSocketAddress socket
                ? socket.getAddress()
                : InetAddress.getLoopbackAddress();
        InboundHandler handler = new InboundHandler(context, tls != null, inbound, remote);
        if (!inbound.admit(handler)) {
            context.stats.count(CloseReason.TOO_MANY);
            context.rateLimitedLog.warn("too many connections: one from " + remote.getHostAddress() + " was refused");
            unwatched(channel.close());
            return;
        }
        channel.config().setRecvByteBufAllocator(new ReadSizes());
        if (tls != null) {
            channel.pipeline().addLast(new HandshakeBytes(handler), tls.serverHandler(channel, remote));
        }
        channel.pipeline().addLast(handler);
    }

    /** Logs accept failures, which would otherwise go unnoticed. */
    private static final class AcceptErrors extends ChannelInboundHandlerAdapter {
        private final TransportContext context;

        AcceptErrors(TransportContext context) {
            this.context = context;
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            context.stats.count(CloseReason.IO);
            context.rateLimitedLog.warn(
                    "accepting connections failed; retrying in one second: " + ConnectionHandler.messageOf(cause));
            ctx.fireExceptionCaught(cause);
        }
    }
}

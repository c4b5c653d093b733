package io.flotilla.example.kv.http;

import io.flotilla.example.kv.server.ClientConnection;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A connection over the limit, which gets one error. It first waits briefly for the head of the request, because an
 * EventSource needs that error inside a stream. Owned by the connection's event loop.
 */
final class RefusedConnection extends ClientConnection {
    private static final long HEAD_TIMEOUT_MS = 2_000;

    private final Router router;
    private final Response error;
    private final CompletableFuture<Response> response = new CompletableFuture<>();

    RefusedConnection(Router router, TimeoutHandler timeouts, Response error) {
        super(timeouts);
        this.router = router;
        this.error = error;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        // The connection counts as busy, or a further one could take its place and be served.
        serve(
                ctx,
                response,
                last -> respondAndClose(ctx, ResponseCodec.encode(last, ResponseCodec.Connection.CLOSE, false)));
        var unused = ctx.executor().schedule(() -> onRequestTimeout(ctx), HEAD_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        readNext(ctx);
    }

    @Override
    protected void onMessage(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest head) {
            Sender sender = Sender.of(head.headers(), ctx.channel(), router.access(), watch -> {});
            response.complete(EventStream.adaptRefusal(
                    Request.of(head.method().name(), head.uri(), "", new byte[0], sender), error));
        }
    }

    @Override
    protected void onRequestTimeout(ChannelHandlerContext ctx) {
        response.complete(error);
    }
}

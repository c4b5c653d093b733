package io.flotilla.example.kv.http;

import io.flotilla.Outcome;
import io.flotilla.example.kv.api.HistoryGoneException;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.security.WatchGuard;
import io.flotilla.example.kv.server.ClientConnection;
import io.flotilla.example.kv.server.ConnectionLimit;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP connection: assembles each request, passes it to the router and writes the response. A malformed request
 * gets an error response and closes the connection. Owned by the connection's event loop.
 */
final class HttpConnection extends ClientConnection {
    private final Router router;
    private final HttpLimits limits;
    private final TimeoutHandler timeouts;
    private final DirectMemory.Share memory;

    /** The request whose body is being received; null between requests. */
    private @Nullable HttpRequest head;

    private @Nullable ByteBuf body;

    /** @param memory the budget for all request bodies of the server */
    HttpConnection(Router router, HttpLimits limits, DirectMemory.Share memory, TimeoutHandler watch) {
        super(watch);
        this.timeouts = watch;
        this.memory = memory;
        this.router = router;
        this.limits = limits;
    }

    @Override
    protected void onMessage(ChannelHandlerContext ctx, Object received) {
        HttpObject message = (HttpObject) received;
        if (message.decoderResult().isFailure()) {
            refuse(ctx, malformed(message.decoderResult().cause()));
            return;
        }
        if (message instanceof HttpRequest request) {
            begin(ctx, request);
        }
        if (!isEnding() && message instanceof HttpContent content) {
            appendContent(ctx, content);
        }
        if (!isEnding() && !(message instanceof LastHttpContent)) {
            readNext(ctx);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
    private void begin(ChannelHandlerContext ctx, HttpRequest request) {
        head = request;
        int hosts = request.headers().getAll(HttpHeaderNames.HOST).size();
        if (hosts > 1 || (hosts == 0 && request.protocolVersion().equals(HttpVersion.HTTP_1_1))) {
            refuse(ctx, Response.error(400, "a request must have one Host header, not " + hosts, Outcome.NOT_APPLIED));
        } else if (HttpUtil.getContentLength(request, 0L) > limits.bodyBytes()) {
            refuse(ctx, tooLong(413, "body", limits.bodyBytes()));
        } else if (!isProbe(request) && !ConnectionLimit.admit(ctx.channel())) {
            refuse(ctx, overLimit(ctx, request));
        } else if (HttpUtil.is100ContinueExpected(request)) {
            ctx.writeAndFlush(ResponseCodec.continueResponse());
        }
    }

    /** A probe is answered at once and holds nothing, so it does not count against the limit on connections. */
    private static boolean isProbe(HttpRequest request) {
        return NodeRoutes.PROBE_PATHS.contains(Request.pathOf(request.uri()));
    }

    private Response overLimit(ChannelHandlerContext ctx, HttpRequest request) {
        String message = "all " + limits.connections() + " connections are in use; try again, or use another node";
        Sender sender = Sender.of(request.headers(), ctx.channel(), router.access(), watch -> {});
        return EventStream.adaptRefusal(
                Request.of(request.method().name(), request.uri(), "", new byte[0], sender),
                Response.error(503, message, Outcome.NOT_APPLIED));
    }

    private void appendContent(ChannelHandlerContext ctx, HttpContent content) {
        ByteBuf bytes = content.content();
        ByteBuf gathered = body;
        if (gathered == null && content instanceof LastHttpContent && bytes.readableBytes() <= limits.bodyBytes()) {
            serve(ctx, ByteBufUtil.getBytes(bytes));
            return;
        }
        int held = gathered == null ? 0 : gathered.readableBytes();
        if (held + bytes.readableBytes() > limits.bodyBytes()) {
            refuse(ctx, tooLong(413, "body", limits.bodyBytes()));
            return;
        }
        if (!memory.take(bytes.readableBytes())) {
            String message = "this node has no memory left for request bodies; try again";
            refuse(ctx, Response.error(503, message, Outcome.NOT_APPLIED));
            return;
        }
        if (bytes.isReadable()) {
            if (gathered == null) {
                gathered = ctx.alloc().buffer(bytes.readableBytes(), limits.bodyBytes());
                body = gathered;
            }
            // Copy the bytes. Otherwise a body of one-byte chunks would retain a buffer per byte.
            gathered.writeBytes(bytes);
        }
        if (content instanceof LastHttpContent) {
            serve(ctx, takeBody());
        }
    }

    private void serve(ChannelHandlerContext ctx, byte[] bytes) {
        HttpRequest request = head;
        if (request == null) {
            throw new IllegalStateException("received the end of a body without a request");
        }
        head = null;
        String type = request.headers().get(HttpHeaderNames.CONTENT_TYPE, "");
        boolean isOld = request.protocolVersion().equals(HttpVersion.HTTP_1_0);
        ResponseCodec.Connection kept = isOld ? ResponseCodec.Connection.KEEP_ALIVE : ResponseCodec.Connection.DEFAULT;
        boolean isKept = HttpUtil.isKeepAlive(request);
        boolean isHead = request.method().equals(HttpMethod.HEAD);
        WatchGuard guard =
                new WatchGuard(ctx.channel(), router.access(), request.headers().get(HttpHeaderNames.AUTHORIZATION));
        Request whole = Request.of(
                request.method().name(),
                request.uri(),
                type,
                bytes,
                Sender.of(request.headers(), ctx.channel(), router.access(), guard));
        CompletableFuture<Response> result = router.handle(whole);
        Request withoutBody = whole.withoutBody(); // the body would stay in memory, uncounted, until the response
        Watch watch = guard.watch();
        if (watch != null) {
            markLongRequest(ctx, guard::release);
        }
        serve(ctx, result, routed -> {
            Response response = EventStream.adaptRefusal(withoutBody, routed);
            if (watch != null && routed.contentType().equals(EventStream.CONTENT_TYPE)) {
                new EventStream(
                                ctx,
                                timeouts,
                                guard,
                                watch,
                                !isOld,
                                withoutBody.sender().isEventSource(),
                                last -> respondAndClose(ctx, last))
                        .start(response, isHead);
            } else if (isKept && !closesAfterNextResponse()) {
                respond(ctx, ResponseCodec.encode(response, kept, isHead), response.release());
            } else {
                respondAndClose(
                        ctx,
                        ResponseCodec.encode(response, ResponseCodec.Connection.CLOSE, isHead),
                        response.release());
            }
        });
    }

    private void refuse(ChannelHandlerContext ctx, Response response) {
        discardRequest();
        HttpRequest request = head;
        boolean isHead = request != null && request.method().equals(HttpMethod.HEAD);
        respondAndClose(ctx, ResponseCodec.encode(response, ResponseCodec.Connection.CLOSE, isHead));
    }

    @Override
    protected void onRequestTimeout(ChannelHandlerContext ctx) {
        String message = "the request did not arrive within " + limits.requestMs() + " ms";
        refuse(ctx, Response.error(408, message, Outcome.NOT_APPLIED));
    }

    @Override
    protected void discardRequest() {
        takeBody();
    }

    private byte[] takeBody() {
        ByteBuf gathered = body;
        body = null;
        if (gathered == null) {
            return new byte[0];
        }
        try {
            memory.give(gathered.readableBytes());
            byte[] bytes = new byte[gathered.readableBytes()];
            gathered.readBytes(bytes);
            return bytes;
        } finally {
            gathered.release();
        }
    }

    private Response malformed(Throwable cause) {
        if (cause instanceof HistoryGoneException) {
            return Failures.ofRead(cause);
        }
        if (cause instanceof TooLongHttpLineException) {
            return tooLong(414, "request line", limits.lineBytes());
        }
        if (cause instanceof TooLongHttpHeaderException) {
            return tooLong(431, "header", limits.headerBytes());
        }
        return Response.error(400, "this is not HTTP/1.1: " + cause.getMessage(), Outcome.NOT_APPLIED);
    }

    private static Response tooLong(int status, String what, int limit) {
        return Response.error(status, "the " + what + " is longer than " + limit + " bytes", Outcome.NOT_APPLIED);
    }
}

package io.flotilla.example.kv.server;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client connection that serves one request at a time: it reads the next request only after the previous response is
 * written. After a final response it lingers, so that the client can read that response. Owned by the connection's
 * event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public abstract class ClientConnection extends ChannelInboundHandlerAdapter {
    /**
     * How long input is discarded after the final response. Closing with unread input would reset the connection and
     * lose the response.
     */
    private static final int LINGER_MS = 2_000;

    private final TimeoutHandler watch;

    private long messagesRead;

    /** Whether a read is pending. */
    private boolean readPending;

    /** True from the end of a request until its response is written. */
    private boolean serving;

    /** Whether the client has shut down its output. It may still wait for responses. */
    private boolean inputEnded;

    /** Whether the final response has been sent. Further input is discarded. */
    private boolean ending;

    /** Ends the current request if it is a watch or a wait; otherwise null. */
    private @Nullable Runnable endLongRequest;

    protected ClientConnection(TimeoutHandler watch) {
        this.watch = watch;
    }

    /**
     * Handles a message, which is released afterwards. Must lead to {@link #readNext}, {@link #serve} or {@link
     * #respondAndClose}.
     */
    protected abstract void onMessage(ChannelHandlerContext ctx, Object message);

    /** Reports to the client, with {@link #respondAndClose}, that its request did not arrive in time. */
    protected abstract void onRequestTimeout(ChannelHandlerContext ctx);

    /** Releases the buffers of an incomplete request. */
    protected void discardRequest() {}

    protected final void readNext(ChannelHandlerContext ctx) {
        readPending = true;
        ctx.read();
    }

    /** Waits for the result of a complete request, and passes it to {@code then} on the event loop. */
    protected final <T> void serve(ChannelHandlerContext ctx, CompletableFuture<T> result, Consumer<T> then) {
        serving = true;
        watch.markServing();
        result.thenAccept(value -> {
            if (ctx.executor().inEventLoop()) {
                then.accept(value);
            } else {
                ctx.executor().execute(() -> then.accept(value));
            }
        });
    }

    /**
     * Marks the current request as one that may wait for long. {@code end} runs when its response is written, or when
     * the client closes its side of the connection.
     */
    protected final void markLongRequest(ChannelHandlerContext ctx, Runnable end) {
        endLongRequest = end;
        ctx.executor().execute(() -> detectDisconnect(ctx));
        if (inputEnded) {
            finishLongRequest();
        }
    }

    /**
     * Only a read notices that the client has gone. But a read after the end of the input can close the connection, and
     * reads while requests are queued would grow the queue without limit.
     */
    private void detectDisconnect(ChannelHandlerContext ctx) {
        ChannelHandlerContext queue = ctx.pipeline().context(RequestQueue.class);
        if (!inputEnded && queue != null && ((RequestQueue) queue.handler()).received() == messagesRead) {
            queue.read();
        }
    }

    private void finishLongRequest() {
        if (endLongRequest != null) {
            endLongRequest.run();
            endLongRequest = null;
        }
    }

    /** True once {@link #respondAndClose} was called. */
    protected final boolean isEnding() {
        return ending;
    }

    /** Whether the server is stopping, so that the current request must end with {@link #respondAndClose}. */
    protected final boolean closesAfterNextResponse() {
        return watch.closesAfterNextResponse();
    }

    /** Writes a response, and then reads the next request. Runs {@code release} when the write has ended. */
    protected final void respond(ChannelHandlerContext ctx, Chunks response, Runnable release) {
        watch.markWriting();
        response.writeTo(ctx).addListener(done -> {
            release.run();
            if (done.isSuccess()) {
                startNextRequest(ctx);
            } else {
                ctx.close();
            }
        });
    }

    /** Drops a request that must not be answered, and reads the next one. */
    protected final void skipRequest(ChannelHandlerContext ctx) {
        serving = true;
        ctx.executor()
                .execute(() -> startNextRequest(ctx)); // not inline: many queued requests would overflow the stack
    }

    /** Writes the final response, shuts down the output, and closes the connection after {@link #LINGER_MS}. */
    protected final void respondAndClose(ChannelHandlerContext ctx, Chunks response) {
        respondAndClose(ctx, response, () -> {});
    }

    /** Also runs {@code release} when the write has ended. */
    protected final void respondAndClose(ChannelHandlerContext ctx, Chunks response, Runnable release) {
        ending = true;
        watch.markWriting();
        response.writeTo(ctx).addListener(done -> {
            release.run();
            if (!done.isSuccess() || !(ctx.channel() instanceof DuplexChannel channel)) {
                ctx.close();
                return;
            }
            SslHandler tls = ctx.pipeline().get(SslHandler.class);
            ChannelFuture closeNotify = tls == null ? ctx.newSucceededFuture() : tls.closeOutbound();
            closeNotify.addListener(sent -> channel.shutdownOutput());
            channel.config().setAutoRead(true);
            ctx.executor().schedule(() -> ctx.close(), LINGER_MS, TimeUnit.MILLISECONDS);
        });
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        readNext(ctx);
    }

    /** Reads again if the last read did not complete a message. */
    @Override
    public final void channelReadComplete(ChannelHandlerContext ctx) {
        if (readPending) {
            ctx.read();
        }
    }

    @Override
    public final void channelRead(ChannelHandlerContext ctx, Object message) {
        readPending = false;
        messagesRead++;
        try {
            if (!ending) {
                onMessage(ctx, message);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // identity is meant
    public final void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event == TimeoutHandler.REQUEST_TIMEOUT && !ending) {
            discardRequest();
            onRequestTimeout(ctx);
        } else if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
            inputEnded = true;
            finishLongRequest();
            if (ending) {
                ctx.close();
            } else {
                closeIfDone(ctx);
            }
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext ctx) {
        discardRequest();
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        discardRequest();
        ctx.close();
    }

    /** Reads the next request. Requests that a client sent before it shut down its output are still served. */
    private void startNextRequest(ChannelHandlerContext ctx) {
        finishLongRequest();
        serving = false;
        watch.markIdle();
        readNext(ctx);
        closeIfDone(ctx);
    }

    private void closeIfDone(ChannelHandlerContext ctx) {
        if (inputEnded && !serving && !ending) {
            ctx.close();
        }
    }
}

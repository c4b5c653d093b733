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

/**
 * One client, one request at a time: the next message is asked for only when the last one was answered. After a last answer the connection
 * ends so that the client gets to see it. Owned by the connection's event loop.
 */
@SuppressWarnings(
        "FutureReturnValueIgnored") // a write or close that fails ends the connection, which is all that can be done
public abstract class Conversation extends ChannelInboundHandlerAdapter {
    /** How long what a refused client still sends is read and thrown away, so that it gets to see the answer. */
    private static final int LINGER_MS = 2_000;

    private final SenderWatch watch;

    /** True from asking for a message until it comes. */
    private boolean asked;

    /** True from the end of a request to the end of its answer. */
    private boolean serving;

    /** True once the client has said that it sends no more; it may still wait for answers. */
    private boolean inputEnded;

    /** True once the last answer is on its way: nothing is read any more. */
    private boolean ending;

    protected Conversation(SenderWatch watch) {
        this.watch = watch;
    }

    /** A client that is one too many: it is told so, and nothing that it sends is read. */
    public static Conversation farewell(SenderWatch watch, Object answer) {
        return new Conversation(watch) {
            @Override
            public void channelActive(ChannelHandlerContext ctx) {
                answerLast(ctx, answer);
            }

            @Override
            protected void received(ChannelHandlerContext ctx, Object message) {}

            @Override
            protected void tooSlow(ChannelHandlerContext ctx) {}
        };
    }

    /** Takes a message, which is released afterwards. Then {@link #ask}, {@link #serve}, or {@link #answerLast}. */
    protected abstract void received(ChannelHandlerContext ctx, Object message);

    /** Tells a client that its request took too long to arrive, with {@link #answerLast}. */
    protected abstract void tooSlow(ChannelHandlerContext ctx);

    /** Releases what was gathered of a request: the rest will not come. */
    protected void forget() {}

    /** Asks for the next message. */
    protected final void ask(ChannelHandlerContext ctx) {
        asked = true;
        ctx.read();
    }

    /** The request is complete. What it comes to, at some time and in any thread, is given to {@code then} on the event loop. */
    protected final <T> void serve(ChannelHandlerContext ctx, CompletableFuture<T> result, Consumer<T> then) {
        serving = true;
        watch.serving();
        result.thenAccept(value -> {
            if (ctx.executor().inEventLoop()) {
                then.accept(value);
            } else {
                ctx.executor().execute(() -> then.accept(value));
            }
        });
    }

    /** True once {@link #answerLast} was called. */
    protected final boolean isEnding() {
        return ending;
    }

    /** True once the server stops: the request under way is to be answered with {@link #answerLast}. */
    protected final boolean endsWithNextAnswer() {
        return watch.endsWithNextAnswer();
    }

    /** Writes an answer, and asks for the next request when it is out. */
    protected final void answer(ChannelHandlerContext ctx, Object answer) {
        watch.writing();
        ctx.writeAndFlush(answer).addListener(done -> {
            if (done.isSuccess()) {
                next(ctx);
            } else {
                ctx.close();
            }
        });
    }

    /** Drops a request that must not be answered, and reads the next one. */
    protected final void skip(ChannelHandlerContext ctx) {
        serving = true;
        ctx.executor().execute(() -> next(ctx)); // not inline: many queued requests would overflow the stack
    }

    /** Writes an answer and ends the connection: no more is sent, and what still comes is thrown away for a while. */
    protected final void answerLast(ChannelHandlerContext ctx, Object answer) {
        ending = true;
        watch.writing();
        ctx.writeAndFlush(answer).addListener(done -> {
            if (!done.isSuccess() || !(ctx.channel() instanceof DuplexChannel channel)) {
                ctx.close();
                return;
            }
            SslHandler tls = ctx.pipeline().get(SslHandler.class);
            ChannelFuture told = tls == null ? ctx.newSucceededFuture() : tls.closeOutbound();
            told.addListener(said -> channel.shutdownOutput());
            channel.config().setAutoRead(true);
            ctx.executor().schedule(() -> ctx.close(), LINGER_MS, TimeUnit.MILLISECONDS);
        });
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        ask(ctx);
    }

    /** A read brought too little for a message: what was asked for must be asked for again. */
    @Override
    public final void channelReadComplete(ChannelHandlerContext ctx) {
        if (asked) {
            ctx.read();
        }
    }

    @Override
    public final void channelRead(ChannelHandlerContext ctx, Object message) {
        asked = false;
        try {
            if (!ending) {
                received(ctx, message);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    @Override
    public final void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event == SenderWatch.TOO_SLOW && !ending) {
            forget();
            tooSlow(ctx);
        } else if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
            inputEnded = true;
            if (ending) {
                ctx.close();
            } else {
                closeIfDone(ctx);
            }
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext ctx) {
        forget();
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        forget();
        ctx.close();
    }

    /** Asks for the next request. A client that has ended its side is served what it had sent before. */
    private void next(ChannelHandlerContext ctx) {
        serving = false;
        watch.idle();
        ask(ctx);
        closeIfDone(ctx);
    }

    private void closeIfDone(ChannelHandlerContext ctx) {
        if (inputEnded && !serving && !ending) {
            ctx.close();
        }
    }
}

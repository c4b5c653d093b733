package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.security.WatchGuard;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A client that has called {@code pipeline}: its calls run concurrently, and replies that are ready together share one
 * flush. Reading pauses while it has too many calls open, or all clients together use too much memory. Owned by the
 * connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
final class PipelinedConnection extends ChannelInboundHandlerAdapter {
    private static final int MAX_OPEN_CALLS = 1024;
    private static final int CALL_BYTES = 1024;
    /** The memory reserved per read. It fits the largest value, because the reply's size is not known in advance. */
    private static final int READ_BYTES = 1 << 20;

    private final Calls calls;
    private final TimeoutHandler watch;
    private final Reply first;
    /**
     * The number of calls whose reply is not written yet. {@link #writing} counts those whose reply is waiting for the
     * socket.
     */
    private int open;

    private int writing;

    /** The open calls that wait for changes. They count against the node's limits on watchers instead. */
    private final Set<WatchGuard> watches = new HashSet<>();

    private boolean flushing;
    private boolean ending;

    PipelinedConnection(Calls calls, TimeoutHandler watch, Reply first) {
        this.calls = calls;
        this.watch = watch;
        this.first = first;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        open = 1;
        write(ctx, first, () -> {});
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof byte[] frame)) {
            end(ctx); // the start of the next frame is unknown
            return;
        }
        if (FrameDecoder.isOneway(frame)) {
            return;
        }
        WatchGuard guard = new WatchGuard(ctx.channel(), calls.access(), null);
        CompletableFuture<Reply> result = calls.handle(frame, calls.access().identify(null, ctx.channel()), guard);
        Runnable release = reserve(frame, guard);
        open++;
        updateReadingAndTimeout(ctx);
        result.thenAccept(reply -> {
            if (ctx.executor().inEventLoop()) {
                write(ctx, reply, release);
            } else {
                ctx.executor().execute(() -> write(ctx, reply, release));
            }
        });
    }

    /** Accounts for an open call, and returns the task that undoes this. */
    private Runnable reserve(byte[] frame, WatchGuard guard) {
        if (guard.watch() != null) {
            watches.add(guard);
            return () -> {
                watches.remove(guard);
                guard.release();
            };
        }
        int weight = CALL_BYTES + 3 * frame.length + (FrameDecoder.isPlainWrite(frame) ? 0 : READ_BYTES);
        calls.pipelineBudget().addAndGet(-weight);
        return () -> calls.pipelineBudget().addAndGet(weight);
    }

    private void write(ChannelHandlerContext ctx, Reply reply, Runnable release) {
        ending |= reply.last();
        if (writing++ == 0) {
            watch.markWriting();
        }
        ctx.write(reply.encodeFramed()).addListener(done -> {
            release.run();
            reply.release().run();
            open--;
            if (--writing > 0) {
                watch.markWriting();
            }
            ending |= !done.isSuccess();
            updateReadingAndTimeout(ctx);
        });
        if (!flushing) {
            flushing = true;
            ctx.executor().execute(() -> {
                flushing = false;
                ctx.flush();
            });
        }
    }

    private void updateReadingAndTimeout(ChannelHandlerContext ctx) {
        ending |= watch.closesAfterNextResponse();
        if (open == 0 && ending) {
            ctx.close();
            return;
        }
        if (open == 0) {
            watch.markIdle();
        } else if (writing == 0) {
            watch.markServing();
        }
        int counted = open - watches.size();
        ctx.channel()
                .config()
                .setAutoRead(!ending
                        && (counted == 0
                                || (counted < MAX_OPEN_CALLS
                                        && calls.pipelineBudget().get() > 0)));
    }

    private void end(ChannelHandlerContext ctx) {
        ending = true;
        watches.forEach(WatchGuard::release);
        updateReadingAndTimeout(ctx);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // the timeout event is a sentinel object
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event == TimeoutHandler.REQUEST_TIMEOUT || event instanceof ChannelInputShutdownEvent) {
            end(ctx);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        ctx.close();
    }
}

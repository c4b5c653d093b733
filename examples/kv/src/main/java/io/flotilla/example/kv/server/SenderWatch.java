package io.flotilla.example.kv.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;

/**
 * Sees to it that a client can hold a connection only so long: while it sends a request, takes an answer, or does nothing. It arms one
 * timer per connection, which moves on when it fires early, and none per request. Owned by the connection's event loop.
 */
@SuppressWarnings(
        "FutureReturnValueIgnored") // a write or close that fails ends the connection, which is all that can be done
public final class SenderWatch extends ChannelInboundHandlerAdapter {
    /** Told to the handlers behind when a request takes too long to arrive. */
    public static final Object TOO_SLOW = new Object();

    static final long BUSY = Long.MAX_VALUE;

    private enum State {
        IDLE,
        RECEIVING,
        SERVING,
        WRITING
    }

    private final Patience patience;
    private State state = State.IDLE;
    private long deadlineNs;
    /** Since when nothing is under way, by {@link System#nanoTime}; {@link #BUSY} while something is. */
    private volatile long idleSinceNs;

    private volatile boolean last;
    private boolean removed;

    /** Watches one connection, from now on. */
    public SenderWatch(Patience patience) {
        this.patience = patience;
        enter(State.IDLE, patience.idleMs());
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        arm(ctx, patience.requestMs());
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        removed = true;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (state == State.IDLE) {
            enter(State.RECEIVING, patience.requestMs());
        }
        ctx.fireChannelRead(message);
    }

    /** The request is complete: from here on the service's deadline holds. */
    public void serving() {
        enter(State.SERVING, Integer.MAX_VALUE);
    }

    /** The answer was handed to the socket. */
    public void writing() {
        enter(State.WRITING, patience.writeMs());
    }

    /** The answer is out: the next request may come. */
    public void idle() {
        enter(State.IDLE, patience.idleMs());
    }

    /** Since when the connection waits for a request; {@link #BUSY} if one is under way. Any thread. */
    long idleSinceNs() {
        return idleSinceNs;
    }

    /** The server stops: the next answer is to be the last. Any thread. */
    void endWithNextAnswer() {
        last = true;
    }

    public boolean endsWithNextAnswer() {
        return last;
    }

    private void enter(State next, int milliseconds) {
        state = next;
        long nowNs = System.nanoTime();
        deadlineNs = nowNs + TimeUnit.MILLISECONDS.toNanos(milliseconds);
        idleSinceNs = next == State.IDLE ? nowNs : BUSY;
    }

    private void arm(ChannelHandlerContext ctx, long delayMs) {
        ctx.executor().schedule(() -> check(ctx), delayMs, TimeUnit.MILLISECONDS);
    }

    private void check(ChannelHandlerContext ctx) {
        if (removed) {
            return;
        }
        long leftNs = deadlineNs - System.nanoTime();
        if (state == State.IDLE && patience.idleMs() == Patience.UNLIMITED) {
            arm(ctx, patience.requestMs());
        } else if (leftNs > 0) {
            // a request that begins meanwhile has its own, shorter deadline
            arm(ctx, Math.min(patience.requestMs(), TimeUnit.NANOSECONDS.toMillis(leftNs) + 1));
        } else if (state == State.RECEIVING) {
            serving();
            ctx.fireUserEventTriggered(TOO_SLOW);
        } else {
            ctx.close();
        }
    }
}

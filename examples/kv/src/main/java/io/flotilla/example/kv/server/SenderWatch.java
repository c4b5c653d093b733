package io.flotilla.example.kv.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;

/**
 * Enforces the request, write and idle timeouts of a connection. It uses one timer per connection, which is
 * rescheduled if it fires early, instead of one per request. Owned by the connection's event loop.
 */
@SuppressWarnings(
        "FutureReturnValueIgnored") // a failed write or close ends the connection
public final class SenderWatch extends ChannelInboundHandlerAdapter {
    /** The user event that is fired when a request does not arrive in time. */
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
    /** The {@link System#nanoTime} at which the connection became idle; {@link #BUSY} during a request. */
    private volatile long idleSinceNs;

    private volatile boolean last;
    private boolean removed;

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

    /** Call when the request is complete. The service's deadline applies from then on. */
    public void serving() {
        enter(State.SERVING, Integer.MAX_VALUE);
    }

    /** Call when the response is handed to the socket. */
    public void writing() {
        enter(State.WRITING, patience.writeMs());
    }

    /** Call when the response is written. */
    public void idle() {
        enter(State.IDLE, patience.idleMs());
    }

    /** Any thread. */
    long idleSinceNs() {
        return idleSinceNs;
    }

    /** Makes the next response the final one, because the server is stopping. Any thread. */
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
            // A request that starts meanwhile has a shorter deadline.
            arm(ctx, Math.min(patience.requestMs(), TimeUnit.NANOSECONDS.toMillis(leftNs) + 1));
        } else if (state == State.RECEIVING) {
            serving();
            ctx.fireUserEventTriggered(TOO_SLOW);
        } else {
            ctx.close();
        }
    }
}

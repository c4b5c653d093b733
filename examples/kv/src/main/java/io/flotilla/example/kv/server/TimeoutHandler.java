package io.flotilla.example.kv.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;

/**
 * Enforces the request, write and idle timeouts of a connection. It uses one timer per connection, which is
 * rescheduled if it fires early, instead of one per request. Owned by the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class TimeoutHandler extends ChannelInboundHandlerAdapter {
    /** The user event that is fired when a request does not arrive in time. */
    public static final Object REQUEST_TIMEOUT = new Object();

    static final long BUSY = Long.MAX_VALUE;

    private enum State {
        IDLE,
        RECEIVING,
        SERVING,
        WRITING
    }

    private final ClientTimeouts timeouts;
    private State state = State.IDLE;
    private long deadlineNs;
    /** The {@link System#nanoTime} at which the connection became idle; {@link #BUSY} during a request. */
    private volatile long idleSinceNs;

    private volatile boolean last;
    private boolean removed;

    public TimeoutHandler(ClientTimeouts timeouts) {
        this.timeouts = timeouts;
        enter(State.IDLE, timeouts.idleMs());
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        scheduleCheck(ctx, timeouts.requestMs());
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        removed = true;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (state == State.IDLE) {
            enter(State.RECEIVING, timeouts.requestMs());
        }
        ctx.fireChannelRead(message);
    }

    /** Call when the request is complete. The service's deadline applies from then on. */
    public void markServing() {
        enter(State.SERVING, Integer.MAX_VALUE);
    }

    /** Call when the response is handed to the socket. */
    public void markWriting() {
        enter(State.WRITING, timeouts.writeMs());
    }

    /** Call when the response is written. */
    public void markIdle() {
        enter(State.IDLE, timeouts.idleMs());
    }

    /** When the connection became idle; {@link #BUSY} during a request. Thread safe. */
    static long idleSinceNs(Channel channel) {
        TimeoutHandler timeouts = channel.pipeline().get(TimeoutHandler.class);
        return timeouts == null ? BUSY : timeouts.idleSinceNs;
    }

    /** Makes the next response the final one, because the server is stopping. Thread safe. */
    void closeAfterNextResponse() {
        last = true;
    }

    public boolean closesAfterNextResponse() {
        return last;
    }

    private void enter(State next, int milliseconds) {
        state = next;
        long nowNs = System.nanoTime();
        deadlineNs = nowNs + TimeUnit.MILLISECONDS.toNanos(milliseconds);
        idleSinceNs = next == State.IDLE ? nowNs : BUSY;
    }

    private void scheduleCheck(ChannelHandlerContext ctx, long delayMs) {
        ctx.executor().schedule(() -> checkDeadline(ctx), delayMs, TimeUnit.MILLISECONDS);
    }

    private void checkDeadline(ChannelHandlerContext ctx) {
        if (removed) {
            return;
        }
        long leftNs = deadlineNs - System.nanoTime();
        if (state == State.IDLE && timeouts.idleMs() == ClientTimeouts.UNLIMITED) {
            scheduleCheck(ctx, timeouts.requestMs());
        } else if (leftNs > 0) {
            // Check again within the request timeout, because a request may start before the current deadline.
            scheduleCheck(ctx, Math.min(timeouts.requestMs(), TimeUnit.NANOSECONDS.toMillis(leftNs) + 1));
        } else if (state == State.RECEIVING) {
            markServing();
            ctx.fireUserEventTriggered(REQUEST_TIMEOUT);
        } else {
            ctx.close();
        }
    }
}

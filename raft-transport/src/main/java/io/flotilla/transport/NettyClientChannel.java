package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;

import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.FrameParts;
import io.flotilla.transport.internal.ClientMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Either end of a client's connection: its send queue, its memory and its listener. The methods of
 * {@link ClientChannel} are thread safe. They only queue tasks, even on the event loop, so they never call the
 * listener. All other methods run on the event loop.
 */
final class NettyClientChannel implements ClientChannel {
    static final int HIGH_WATER_BYTES = 128 << 10;
    private static final int LOW_WATER_BYTES = HIGH_WATER_BYTES / 2;
    /** The cost of a queued frame beyond its bytes, so that a queue of tiny frames is bounded too. */
    private static final int FRAME_OVERHEAD_BYTES = 128;

    private final EventLoop loop;
    private final ByteBufAllocator allocator;
    private final BiConsumer<CloseReason, String> closer;
    private final ClientMemory.Account memory;
    private final Queue<ByteBuf> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean drainScheduled = new AtomicBoolean();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final Runnable drainTask = this::drain;

    /** The cost of the frames that the socket has not taken yet. Guarded by {@code this}. */
    private long unsentBytes;

    private volatile boolean full;
    private volatile boolean reading = true;
    private volatile boolean ended;
    private @Nullable Listener listener;
    /** Null until the connection is established, and after its end. */
    private @Nullable ConnectionHandler handler;

    private int partialBytes;

    /** @param closer closes the socket or abandons the dial, which must lead to {@link #onClosed} */
    NettyClientChannel(
            EventLoop loop, ByteBufAllocator allocator, ClientMemory budget, BiConsumer<CloseReason, String> closer) {
        this.loop = loop;
        this.allocator = allocator;
        this.closer = closer;
        this.memory = budget.open(() -> evict(budget.limitBytes()));
    }

    @Override
    public void send(FrameParts frame) {
        int cost = frame.totalLength() + FRAME_OVERHEAD_BYTES;
        if (closing.get() || !memory.change(cost)) {
            return;
        }
        ByteBuf copy;
        try {
            copy = allocator.directBuffer(frame.totalLength());
        } catch (OutOfMemoryError e) {
            close(CloseReason.NO_MEMORY, "out of memory: " + ConnectionHandler.messageOf(e));
            return;
        }
        for (int i = 0; i < frame.count(); i++) {
            copy.writeBytes(frame.array(i), frame.offset(i), frame.length(i));
        }
        addUnsent(cost);
        queue.add(copy);
        if (ended) {
            discardQueue();
        } else if (drainScheduled.compareAndSet(false, true)) {
            execute(drainTask);
        }
    }

    @Override
    public boolean isWritable() {
        return !full && !closing.get();
    }

    @Override
    public void setReading(boolean newReading) {
        reading = newReading;
        if (loop.inEventLoop() && !newReading) {
            applyReading(); // before the next read of this poll
        } else {
            execute(this::applyReading);
        }
    }

    @Override
    public void close() {
        close(CloseReason.SHUTDOWN, "the connection was closed by this side");
    }

    void setListener(Listener newListener) {
        listener = newListener;
    }

    /** Begins to use an established connection. */
    void attach(ConnectionHandler established) {
        handler = established;
        applyReading();
        if (!queue.isEmpty()) {
            execute(drainTask);
        }
    }

    /** Whether frames are no longer sent or delivered. */
    boolean isClosing() {
        return closing.get();
    }

    synchronized boolean hasUnsent() {
        return unsentBytes > 0;
    }

    void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException {
        if (listener != null && !closing.get()) {
            listener.onFrame(buffer, offset, length);
        }
    }

    /** Accounts for the buffer of a partial frame. */
    void onPartialFrame(int bytes) {
        if (bytes != partialBytes) {
            memory.change(bytes - partialBytes);
            partialBytes = bytes;
        }
    }

    void onReceived() {
        if (listener != null && !closing.get()) {
            listener.onReceived();
        }
    }

    /** Frees everything and notifies the listener. Only the first call has an effect. */
    void onClosed(Cause cause, String problem) {
        Listener last = listener;
        closing.set(true);
        ended = true;
        listener = null;
        handler = null;
        discardQueue();
        memory.close();
        if (last != null) {
            last.onClosed(cause, problem);
        }
    }

    private void evict(long limitBytes) {
        close(
                CloseReason.NO_MEMORY,
                "client connections have used up their " + limitBytes + " bytes of direct memory, and this one held"
                        + " most; if its other end is not stalled, raise -XX:MaxDirectMemorySize");
        discardQueue();
    }

    private void close(CloseReason reason, String problem) {
        if (closing.compareAndSet(false, true)) {
            execute(() -> {
                if (reason == CloseReason.SHUTDOWN) {
                    drain();
                }
                closer.accept(reason, problem);
            });
        }
    }

    private void applyReading() {
        if (handler != null) {
            handler.channel().config().setAutoRead(reading);
        }
    }

    private void drain() {
        drainScheduled.set(false);
        ConnectionHandler present = handler;
        if (present == null) {
            return;
        }
        Channel channel = present.channel();
        for (ByteBuf frame = queue.poll(); frame != null; frame = queue.poll()) {
            int cost = frame.readableBytes() + FRAME_OVERHEAD_BYTES;
            unwatched(channel.write(frame).addListener(done -> onWritten(present, cost, done.cause())));
        }
        channel.flush();
    }

    private void onWritten(ConnectionHandler present, int cost, @Nullable Throwable failure) {
        if (failure != null) {
            // The reading side reports an I/O error, after any refusal that has already arrived.
            if (!(failure instanceof IOException) || !reading) {
                present.onFailure(failure);
            }
            return;
        }
        memory.change(-cost);
        if (removeUnsent(cost) && listener != null && !closing.get()) {
            present.runGuarded(listener::onWritable);
        }
    }

    private synchronized void addUnsent(int cost) {
        unsentBytes += cost;
        if (unsentBytes >= HIGH_WATER_BYTES) {
            full = true;
        }
    }

    /** Returns whether the channel has become writable. */
    private synchronized boolean removeUnsent(int cost) {
        unsentBytes -= cost;
        if (!full || unsentBytes > LOW_WATER_BYTES) {
            return false;
        }
        full = false;
        return true;
    }

    private void discardQueue() {
        for (ByteBuf frame = queue.poll(); frame != null; frame = queue.poll()) {
            frame.release();
        }
    }

    private void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            discardQueue(); // the transport has closed, and its connections with it
        }
    }
}

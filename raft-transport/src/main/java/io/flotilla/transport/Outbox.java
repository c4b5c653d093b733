package io.flotilla.transport;

import io.flotilla.spi.FrameParts;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one connection. Control frames go first, and each kind is FIFO. Small frames are packed into
 * shared buffers. It is bounded by its own byte limit and by its share of {@link DirectMemory}. Thread safe: any
 * thread offers, and the event loop polls. The lock is held for one copy.
 */
final class Outbox {
    private static final int[] CHUNK_BYTES = {4 << 10, 32 << 10, 128 << 10};

    private final ByteBufAllocator allocator;
    private final DirectMemory.Share memory;
    private final int maxBytes;
    private final ArrayDeque<ByteBuf> control = new ArrayDeque<>();
    private final ArrayDeque<ByteBuf> data = new ArrayDeque<>();
    private boolean open;
    private int queuedBytes;
    private long queuedFrames;
    private long sent;
    private long dropped;
    private volatile boolean pending;

    Outbox(ByteBufAllocator allocator, DirectMemory.Share memory, int maxBytes) {
        this.allocator = allocator;
        this.memory = memory;
        this.maxBytes = maxBytes;
    }

    /** Copies a frame into the queue. Returns false if it was dropped because there is no connection or no space. */
    synchronized boolean offer(FrameParts frame) {
        int length = frame.totalLength();
        int limit = frame.isControl() ? maxBytes + TransportLimits.CONTROL_RESERVE_BYTES : maxBytes;
        if (!open || length > limit - queuedBytes) {
            dropped++;
            return false;
        }
        ArrayDeque<ByteBuf> queue = frame.isControl() ? control : data;
        ByteBuf tail = queue.peekLast();
        if (tail == null || tail.writableBytes() < length) {
            int step = Math.min(queue.size(), CHUNK_BYTES.length - 1);
            tail = allocate(Math.max(CHUNK_BYTES[step], length), frame.isControl());
            if (tail == null) {
                dropped++;
                return false;
            }
            queue.addLast(tail);
        }
        for (int i = 0; i < frame.count(); i++) {
            tail.writeBytes(frame.array(i), frame.offset(i), frame.length(i));
        }
        queuedBytes += length;
        queuedFrames++;
        pending = true;
        return true;
    }

    /** The bytes of data frames that the queue can hold at present. */
    long capacityBytes() {
        return Math.min(maxBytes, memory.capacityBytes());
    }

    /** Returns null if no memory is available, which counts as a full queue. */
    private @Nullable ByteBuf allocate(int bytes, boolean urgent) {
        if (!(urgent ? memory.takeUrgent(bytes) : memory.take(bytes))) {
            return null;
        }
        try {
            return allocator.directBuffer(bytes);
        } catch (OutOfMemoryError e) {
            memory.give(bytes);
            return null;
        }
    }

    /**
     * Whether frames are queued. Any thread may call this. The result may be stale, but always reflects frames that the
     * calling thread queued.
     */
    boolean isPending() {
        return pending;
    }

    /** The next buffer to write, which the caller then owns; null if the queue is empty. */
    synchronized @Nullable ByteBuf poll() {
        ByteBuf next = control.pollFirst();
        if (next == null) {
            next = data.pollFirst();
        }
        if (next == null) {
            return null;
        }
        memory.give(next.capacity());
        queuedBytes -= next.readableBytes();
        if (control.isEmpty() && data.isEmpty()) {
            sent += queuedFrames;
            queuedFrames = 0;
            pending = false;
        }
        return next;
    }

    /** Starts accepting frames. */
    synchronized void open() {
        open = true;
    }

    /** Drops the queued frames, and rejects new ones until the next {@link #open}. */
    synchronized void close() {
        open = false;
        pending = false;
        dropped += queuedFrames;
        queuedFrames = 0;
        queuedBytes = 0;
        releaseAll(control);
        releaseAll(data);
    }

    private void releaseAll(ArrayDeque<ByteBuf> queue) {
        for (ByteBuf next = queue.pollFirst(); next != null; next = queue.pollFirst()) {
            memory.give(next.capacity());
            next.release();
        }
    }

    /** The number of frames passed to the network. It is updated only when the queue becomes empty. */
    synchronized long framesSent() {
        return sent;
    }

    /** The number of frames that were rejected, or dropped with their connection. */
    synchronized long framesDropped() {
        return dropped;
    }
}

package io.flotilla.sim;

import java.util.ArrayDeque;
import java.util.function.Consumer;

/**
 * The sending side of one connection over a limited line. As in the real transport, frames wait in a bounded queue,
 * where control frames overtake data, and then in the socket's buffer, where nothing does. Connections that share a
 * line take turns by segments.
 */
final class SendQueue {
    private static final int SEGMENT_BYTES = 16 << 10;

    /** Control frames may exceed the limit of the queue by that limit divided by this. */
    private static final int CONTROL_RESERVE_DIVISOR = 16;

    private final World world;
    private final Bandwidth uplink;
    private final Bandwidth downlink;
    private final Consumer<byte[]> wire;
    private final ArrayDeque<byte[]> control = new ArrayDeque<>();
    private final ArrayDeque<byte[]> data = new ArrayDeque<>();
    /** The frames in the socket that have yet to pass the line. The first one is passing it. */
    private final ArrayDeque<byte[]> socket = new ArrayDeque<>();

    private long queuedBytes;
    /** The bytes in {@link #socket} and on the wire. A receiver that does not read therefore blocks the sender. */
    private long undeliveredBytes;

    private boolean closed;

    /** Creates an empty queue, which gives {@code wire} each frame whose last byte has passed both lines. */
    SendQueue(World world, Bandwidth uplink, Bandwidth downlink, Consumer<byte[]> wire) {
        this.world = world;
        this.uplink = uplink;
        this.downlink = downlink;
        this.wire = wire;
    }

    boolean isLimited() {
        return uplink.isLimited() || downlink.isLimited();
    }

    boolean hasCapacity(int bytes, boolean isControl) {
        long limit = world.shape().get(Setting.SEND_QUEUE_KB) << 10;
        return queuedBytes + bytes <= limit + (isControl ? limit / CONTROL_RESERVE_DIVISOR : 0);
    }

    void add(byte[] frame, boolean isControl) {
        if (!isLimited() && queuedBytes == 0 && socket.isEmpty()) {
            wire.accept(frame);
            return;
        }
        (isControl ? control : data).add(frame);
        queuedBytes += frame.length;
        fillSocket();
    }

    /** Counts a frame on the wire against the socket's buffer, until {@link #onDelivered}. */
    void onTransmitted(int bytes) {
        undeliveredBytes += bytes;
    }

    void onDelivered(int bytes) {
        undeliveredBytes -= bytes;
        fillSocket();
    }

    /** The least time that the waiting frames need to pass the line. */
    long backlogNs() {
        long bytes = queuedBytes + undeliveredBytes;
        return Math.max(uplink.durationNs(bytes), downlink.durationNs(bytes));
    }

    /** Drops the waiting frames. */
    void close() {
        closed = true;
    }

    private void fillSocket() {
        while (queuedBytes > 0 && undeliveredBytes < world.shape().get(Setting.SOCKET_KB) << 10) {
            byte[] frame = control.isEmpty() ? data.remove() : control.remove();
            queuedBytes -= frame.length;
            undeliveredBytes += frame.length;
            socket.add(frame);
            if (socket.size() == 1) {
                sendSegment(frame.length);
            }
        }
    }

    private void sendSegment(int remainingBytes) {
        int bytes = Math.min(remainingBytes, SEGMENT_BYTES);
        long nowNs = world.nowNs();
        long endNs = Math.max(uplink.transfer(bytes, nowNs), downlink.transfer(bytes, nowNs));
        world.after(endNs - nowNs, () -> onSegmentSent(remainingBytes - bytes));
    }

    private void onSegmentSent(int remainingBytes) {
        if (closed) {
            return;
        }
        if (remainingBytes > 0) {
            sendSegment(remainingBytes);
            return;
        }
        byte[] frame = socket.remove();
        if (!socket.isEmpty()) {
            sendSegment(socket.element().length);
        }
        undeliveredBytes -= frame.length;
        wire.accept(frame);
        fillSocket();
    }
}

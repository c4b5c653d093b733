package io.flotilla.transport;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameChecksum;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.spi.BadFrameException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a connection's byte stream into frames. Complete frames are delivered in place from the read buffer. A frame
 * that spans several reads is accumulated in a buffer. That buffer starts at the size of the largest frame that the
 * peer has completed, and beyond it grows only as data arrives. Owned by the event loop.
 */
final class FrameAssembler {
    /** Receives frames whose header and checksum are valid. The buffer is valid only during the call. */
    interface Sink {
        void onFrame(FrameType type, ByteView buffer, int offset, int length) throws BadFrameException;

        /** A frame of a type that this version does not know. */
        void onUnknownFrame(ByteView buffer, int offset, int length) throws BadFrameException;

        /** False once the connection is closing. The remaining bytes are then dropped. */
        boolean wantsMore();
    }

    private static final int FIRST_PARTIAL_BYTES = 1024;

    private final ByteBufAllocator allocator;
    private final Sink sink;
    private final FrameChecksum checksum = new FrameChecksum();
    private final ByteView view = new ByteView();
    private @Nullable ByteBuf partial;
    private int partialLength;
    private int largestFrameLength = FIRST_PARTIAL_BYTES;
    private boolean handshakeDone;

    FrameAssembler(ByteBufAllocator allocator, Sink sink) {
        this.allocator = allocator;
        this.sink = sink;
    }

    /** Until this is called, only handshake frames are accepted. Their size limit is small. */
    void handshakeDone() {
        handshakeDone = true;
    }

    /** Whether a frame has been received only in part. */
    boolean isPartial() {
        return partial != null;
    }

    /** The size of the buffer for a partial frame; 0 if there is none. */
    int heldBytes() {
        return partial == null ? 0 : partial.capacity();
    }

    /**
     * Consumes all bytes of {@code in}, which the caller still owns.
     *
     * @throws BadFrameException if the connection must be closed
     */
    void read(ByteBuf in) throws BadFrameException {
        while (partial != null && in.isReadable() && sink.wantsMore()) {
            continuePartialFrame(partial, in);
        }
        if (!in.isReadable() || !sink.wantsMore()) {
            return;
        }
        int size = in.readableBytes();
        wrap(in);
        int at = 0;
        while (size - at >= FrameCodec.HEADER_LENGTH) {
            int length = checkHeader(at);
            if (size - at < length) {
                break;
            }
            deliver(at, length);
            at += length;
            if (!sink.wantsMore()) {
                return;
            }
        }
        if (at < size) {
            bufferPartialFrame(in, in.readerIndex() + at, size - at);
        }
    }

    /** Releases the buffer of a partial frame. */
    void release() {
        if (partial != null) {
            partial.release();
            partial = null;
        }
    }

    private void bufferPartialFrame(ByteBuf in, int index, int size) {
        partialLength = size >= FrameCodec.HEADER_LENGTH ? in.getIntLE(index + FrameCodec.LENGTH_OFFSET) : 0;
        int wanted = Math.max(partialLength == 0 ? FIRST_PARTIAL_BYTES : largestFrameLength, 2 * size);
        ByteBuf kept = allocator.directBuffer(partialLength == 0 ? wanted : Math.min(partialLength, wanted));
        kept.writeBytes(in, index, size);
        partial = kept;
    }

    private void continuePartialFrame(ByteBuf gathered, ByteBuf in) throws BadFrameException {
        int target = partialLength == 0 ? FrameCodec.HEADER_LENGTH : partialLength;
        int taken = Math.min(target - gathered.readableBytes(), in.readableBytes());
        if (taken > gathered.writableBytes()) {
            int needed = gathered.readableBytes() + taken;
            gathered.capacity(Math.min(
                    Math.max(Math.max(2 * gathered.capacity(), largestFrameLength), needed), target));
        }
        gathered.writeBytes(in, taken);
        if (gathered.readableBytes() < target) {
            return;
        }
        wrap(gathered);
        if (partialLength == 0) {
            partialLength = checkHeader(0);
            if (partialLength > target) {
                return;
            }
        }
        partial = null;
        try {
            deliver(0, partialLength);
        } finally {
            gathered.release();
        }
    }

    private int checkHeader(int at) throws BadFrameException {
        int length = FrameCodec.checkHeader(view, at);
        FrameType type = FrameCodec.type(view, at);
        if (!handshakeDone && type != FrameType.HANDSHAKE && type != FrameType.HANDSHAKE_REFUSED) {
            throw new BadFrameException("a connection must begin with a HANDSHAKE frame, found type "
                    + (view.getByte(at + FrameCodec.TYPE_OFFSET) & 0xFF));
        }
        return length;
    }

    private void deliver(int at, int length) throws BadFrameException {
        FrameCodec.checkChecksum(view, at, length, checksum);
        largestFrameLength = Math.max(largestFrameLength, length);
        FrameType type = FrameCodec.type(view, at);
        if (type == null) {
            sink.onUnknownFrame(view, at, length);
        } else {
            sink.onFrame(type, view, at, length);
        }
    }

    private void wrap(ByteBuf buf) {
        int readable = buf.readableBytes();
        if (buf.hasArray()) {
            view.wrap(buf.array(), buf.arrayOffset() + buf.readerIndex(), readable);
        } else if (buf.nioBufferCount() == 1) {
            ByteBuffer memory = buf.internalNioBuffer(buf.readerIndex(), readable);
            view.wrap(memory, memory.position(), readable);
        } else {
            byte[] copy = new byte[readable];
            buf.getBytes(buf.readerIndex(), copy);
            view.wrap(copy);
        }
    }
}

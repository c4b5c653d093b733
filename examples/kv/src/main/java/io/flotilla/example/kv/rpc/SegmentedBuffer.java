package io.flotilla.example.kv.rpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects output in small arrays. G1 does not move large arrays, so an array of several megabytes can find no
 * contiguous space in a heap that is half empty. Not thread safe.
 */
final class SegmentedBuffer extends OutputStream {
    static final int SEGMENT_BYTES = 64 << 10;

    private final List<ByteBuf> segments = new ArrayList<>();
    private final int expectedBytes;
    private int allocatedBytes;
    private ByteBuf last = Unpooled.EMPTY_BUFFER;

    /** @param expectedBytes an estimate of the output's size, at least 1 */
    SegmentedBuffer(int expectedBytes) {
        this.expectedBytes = expectedBytes;
    }

    @Override
    public void write(int value) {
        writable().writeByte(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        for (int written = 0; written < length; ) {
            int count = Math.min(length - written, writable().writableBytes());
            last.writeBytes(bytes, offset + written, count);
            written += count;
        }
    }

    /** Returns the output without copying it. Call it once, after the last write. */
    ByteBuf toByteBuf() {
        return Unpooled.wrappedBuffer(segments.toArray(ByteBuf[]::new));
    }

    private ByteBuf writable() {
        if (!last.isWritable()) {
            // Beyond the estimate the capacity at most doubles, so that a small output stays small.
            int wanted = allocatedBytes < expectedBytes ? expectedBytes - allocatedBytes : allocatedBytes;
            last = Unpooled.wrappedBuffer(new byte[Math.min(wanted, SEGMENT_BYTES)])
                    .clear();
            allocatedBytes += last.capacity();
            segments.add(last);
        }
        return last;
    }
}

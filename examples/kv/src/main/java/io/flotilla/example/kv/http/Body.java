package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.server.Chunks;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;

/**
 * The bytes of a response. Keys and values stay in their stored form until the socket takes them, because JSON can make
 * them six times as long. Immutable; the arrays that it is built from must not be modified.
 */
final class Body {
    static final Body EMPTY = of(new byte[0]);

    /** A chunk ends with the first slice that reaches this size. */
    private static final int CHUNK_BYTES = 32 * 1024;

    /** The estimated memory of a part, without its bytes. */
    private static final int PART_BYTES = 48;

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Part(byte[] bytes, ValueEncoding encoding) {}

    private final List<Part> parts;
    private final long length;

    private Body(List<Part> parts, long length) {
        this.parts = parts;
        this.length = length;
    }

    static Body of(byte[] bytes) {
        return new Body(List.of(new Part(bytes, ValueEncoding.VERBATIM)), bytes.length);
    }

    static Body of(String text) {
        return of(text.getBytes(UTF_8));
    }

    /** The number of bytes that are sent. */
    long length() {
        return length;
    }

    /** The memory that this body holds until it is sent. */
    long heapBytes() {
        long bytes = 0;
        for (Part part : parts) {
            bytes += PART_BYTES + part.bytes.length;
        }
        return bytes;
    }

    /** Returns the output for one connection. */
    Chunks chunks() {
        return new Encoder();
    }

    /** Encodes the whole body at once. Only for bodies that are known to be small, such as errors. */
    String text() {
        Encoder encoder = new Encoder();
        ByteBuf all = UnpooledByteBufAllocator.DEFAULT.heapBuffer();
        try {
            while (encoder.hasNext()) {
                encoder.writeSlice(all);
            }
            return all.toString(UTF_8);
        } finally {
            all.release();
        }
    }

    /** Collects the parts of a body in order. */
    static final class Builder {
        private final List<Part> parts = new ArrayList<>();
        /** The text after the last part. */
        private final StringBuilder text = new StringBuilder();

        private long length;

        /** Appends text as it is. */
        Builder add(String verbatim) {
            text.append(verbatim);
            return this;
        }

        Builder add(long number) {
            text.append(number);
            return this;
        }

        Builder add(Body body) {
            endText();
            parts.addAll(body.parts);
            length += body.length;
            return this;
        }

        Builder add(byte[] bytes, ValueEncoding encoding) {
            endText();
            long encodedBytes = encoding.encodedBytes(bytes);
            boolean needsNoEscapes = encoding == ValueEncoding.TEXT && encodedBytes == bytes.length;
            parts.add(new Part(bytes, needsNoEscapes ? ValueEncoding.VERBATIM : encoding));
            length += encodedBytes;
            return this;
        }

        Body build() {
            endText();
            return new Body(List.copyOf(parts), length);
        }

        private void endText() {
            if (!text.isEmpty()) {
                byte[] bytes = text.toString().getBytes(UTF_8);
                parts.add(new Part(bytes, ValueEncoding.VERBATIM));
                length += bytes.length;
                text.setLength(0);
            }
        }
    }

    private final class Encoder extends Chunks {
        private long remainingBytes = length;

        // The start of the next slice.
        private int partIndex;
        private int offset;

        @Override
        protected boolean hasNext() {
            return remainingBytes > 0;
        }

        @Override
        protected ByteBuf next(ByteBufAllocator allocator) {
            int maxBytes = CHUNK_BYTES + ValueEncoding.MAX_EXPANSION * ValueEncoding.SLICE_BYTES;
            ByteBuf chunk = allocator.ioBuffer((int) Math.min(remainingBytes, maxBytes));
            while (hasNext() && chunk.readableBytes() < CHUNK_BYTES) {
                writeSlice(chunk);
            }
            return chunk;
        }

        private void writeSlice(ByteBuf out) {
            Part part = parts.get(partIndex);
            int start = out.writerIndex();
            offset = part.encoding.writeSlice(part.bytes, offset, out);
            remainingBytes -= out.writerIndex() - start;
            if (offset == part.bytes.length) {
                partIndex++;
                offset = 0;
            }
        }
    }
}

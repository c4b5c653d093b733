package io.flotilla.example.ondisk.tcp;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/** The framing of requests and responses: {@code [length u64 little-endian][bytes]}. */
final class Frame {
    /** Maximum frame size, excluding the length prefix. */
    static final int MAX_BYTES = 1 << 20;

    private Frame() {}

    /**
     * Reads a frame; null at the end of the stream.
     *
     * @throws IOException if the frame is truncated or its length is out of range
     */
    static byte @Nullable [] read(DataInputStream in) throws IOException {
        byte[] header = in.readNBytes(Long.BYTES);
        if (header.length == 0) {
            return null;
        }
        if (header.length < Long.BYTES) {
            throw new IOException("the stream ends within a frame's length");
        }
        long length = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getLong();
        if (length < 0 || length > MAX_BYTES) {
            throw new IOException(
                    "a frame must have at most " + MAX_BYTES + " bytes, not " + Long.toUnsignedString(length));
        }
        byte[] frame = in.readNBytes((int) length);
        if (frame.length < length) {
            throw new IOException("the stream ends after " + frame.length + " of a frame's " + length + " bytes");
        }
        return frame;
    }

    /** Writes a frame; does not flush. */
    static void write(OutputStream out, byte[] frame) throws IOException {
        out.write(ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(frame.length)
                .array());
        out.write(frame);
    }
}

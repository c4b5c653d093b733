package io.flotilla.codec;

import io.flotilla.spi.BadFrameException;
import java.util.Arrays;

/**
 * A range of a command, query or result that does not fit in a frame. The receiver checks the range.
 *
 * @param totalBytes the length of the whole message
 * @param offset where {@code bytes} belong in it
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record Piece(int totalBytes, int offset, byte[] bytes) {
    /** A copy of up to {@code maxBytes} of {@code message}, from {@code offset}. */
    public static Piece of(byte[] message, int offset, int maxBytes) {
        int end = offset + Math.min(maxBytes, message.length - offset);
        return new Piece(message.length, offset, Arrays.copyOfRange(message, offset, end));
    }

    /** Whether this piece ends its message. */
    public boolean isLast() {
        return (long) offset + bytes.length >= totalBytes;
    }

    int length() {
        return 2 * Integer.BYTES + bytes.length;
    }

    void appendTo(FrameBuffer frame) {
        frame.appendInt(totalBytes);
        frame.appendInt(offset);
        frame.append(bytes, 0, bytes.length);
    }

    static Piece read(PayloadReader body) throws BadFrameException {
        int totalBytes = body.readInt();
        int offset = body.readInt();
        if (totalBytes < 1 || offset < 0) {
            throw new BadFrameException("a piece cannot have offset " + offset + " in " + totalBytes + " bytes");
        }
        return new Piece(totalBytes, offset, body.readBytes(body.remaining()));
    }
}

package io.flotilla.codec;

import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import org.agrona.DirectBuffer;

/**
 * Confirms that the data frames before a {@link Request} have arrived, or were lost. The payload of a RECEIPT frame is
 * the five i64 fields of the request, then {@code receivedNs} and {@code windowBytes}. Further bytes are ignored.
 *
 * @param receivedNs when the request arrived, on the receiver's clock
 * @param windowBytes the most bytes that the receiver wants in flight to it
 */
public record Receipt(Request request, long receivedNs, long windowBytes) {
    /**
     * A position in the data of one connection. The receiver returns it unchanged, so the sender keeps no list.
     *
     * @param connection differs between the sender's connections, also across restarts
     * @param sentBytes the length of all data frames on the connection so far
     * @param bulkBytes the part of {@code sentBytes} that was catch-up or snapshots
     * @param inFlightBytes the part of {@code sentBytes} that had no receipt yet
     * @param sentNs the time on the sender's clock
     */
    public record Request(long connection, long sentBytes, long bulkBytes, long inFlightBytes, long sentNs) {
        /** Returns a RECEIPT_REQUEST frame. */
        public FrameParts encode() {
            return finish(begin(FrameType.RECEIPT_REQUEST, this));
        }

        /** Decodes a whole RECEIPT_REQUEST frame. */
        public static Request decode(DirectBuffer frame, int offset, int length) throws BadFrameException {
            return readRequest(payload(frame, offset, length));
        }
    }

    /** Returns a RECEIPT frame. */
    public FrameParts encode() {
        FrameBuffer frame = begin(FrameType.RECEIPT, request);
        frame.appendLong(receivedNs);
        frame.appendLong(windowBytes);
        return finish(frame);
    }

    /** Decodes a whole RECEIPT frame. */
    public static Receipt decode(DirectBuffer frame, int offset, int length) throws BadFrameException {
        PayloadReader body = payload(frame, offset, length);
        return new Receipt(readRequest(body), body.readLong(), body.readLong());
    }

    private static FrameBuffer begin(FrameType type, Request request) {
        FrameBuffer frame = new FrameBuffer();
        frame.begin(type);
        frame.appendLong(request.connection);
        frame.appendLong(request.sentBytes);
        frame.appendLong(request.bulkBytes);
        frame.appendLong(request.inFlightBytes);
        frame.appendLong(request.sentNs);
        return frame;
    }

    private static FrameParts finish(FrameBuffer frame) {
        FrameParts parts = new FrameParts();
        frame.finish(parts);
        return parts;
    }

    private static PayloadReader payload(DirectBuffer frame, int offset, int length) throws BadFrameException {
        PayloadReader body = new PayloadReader();
        body.wrap(frame, offset + FrameCodec.HEADER_LENGTH, length - FrameCodec.HEADER_LENGTH);
        return body;
    }

    private static Request readRequest(PayloadReader body) throws BadFrameException {
        return new Request(body.readLong(), body.readLong(), body.readLong(), body.readLong(), body.readLong());
    }
}

package io.flotilla.transport;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HostMessage;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;

/**
 * The frame that a host sends periodically on each outbound connection, even an idle one. The accepting end sends it
 * back as a progress report.
 */
final class Keepalive {
    private Keepalive() {}

    /** The keepalive frame for the process that wrote {@code handshake}. */
    static byte[] of(byte[] handshake) throws BadFrameException {
        return of(HandshakeCodec.decode(new ByteView(handshake), 0, handshake.length));
    }

    static byte[] of(Handshake own) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.Liveness(own.processIncarnation()));
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        ByteView frame = new ByteView(new byte[parts.totalLength()]);
        int length = 0;
        for (int i = 0; i < parts.count(); i++) {
            frame.putBytes(length, parts.array(i), parts.offset(i), parts.length(i));
            length += parts.length(i);
        }
        return frame.byteArray();
    }
}

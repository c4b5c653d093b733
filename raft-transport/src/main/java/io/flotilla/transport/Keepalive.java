package io.flotilla.transport;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HostMessage;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The frame that a host sends periodically on each outbound connection, even an idle one. Once a peer has sent one, a
 * timeout without data means that the path is broken. Hosts of earlier releases accept the frame but send none, so
 * they get no timeout.
 */
final class Keepalive {
    private Keepalive() {}

    /** The keepalive frame for the process that wrote {@code handshake}. */
    static byte[] of(byte[] handshake) throws BadFrameException {
        Handshake own = HandshakeCodec.decode(new UnsafeBuffer(handshake), 0, handshake.length);
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.Liveness(own.processIncarnation()));
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        UnsafeBuffer frame = new UnsafeBuffer(new byte[parts.totalLength()]);
        int length = 0;
        for (int i = 0; i < parts.count(); i++) {
            frame.putBytes(length, parts.array(i), parts.offset(i), parts.length(i));
            length += parts.length(i);
        }
        return frame.byteArray();
    }
}

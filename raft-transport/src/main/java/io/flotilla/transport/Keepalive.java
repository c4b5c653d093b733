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
 * The frame by which a host says on each of its connections, also on one where nothing else is said, that it lives. Who says so is held to it: when nothing comes any
 * more the path is broken, though nobody has told. Hosts of earlier releases take the frame and send none, and their silence means nothing.
 */
final class Keepalive {
    private Keepalive() {}

    /** The frame of the host, and the run of it, that has written {@code handshake}. */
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

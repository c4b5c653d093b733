package io.flotilla.fleet.clients;

import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RequestCodec;
import io.flotilla.sim.ClientProcess;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.FrameParts;
import io.flotilla.testkit.TestFrames;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A connection to h1 that completes its handshake, and then sends whatever the test wants. */
final class RawClient implements ClientTransport.DialListener {
    final List<HostResponse> responses = new ArrayList<>();
    final ClientChannel channel;
    boolean closed;

    private boolean accepted;

    RawClient(Service service) {
        ClientProcess process = service.start("nowhere:1");
        process.kill(); // only its network is used
        channel = process.network().dial("h1:1", this);
        service.fleet.until(() -> accepted);
    }

    void send(HostRequest... requests) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        for (HostRequest request : requests) {
            writer.add(request);
        }
        FrameParts frame = new FrameParts();
        writer.finish(frame);
        channel.send(frame);
    }

    void send(byte[] frame) {
        channel.send(TestFrames.parts(frame));
    }

    @Override
    public void onConnected(@Nullable String certifiedHostId) {
        send(ClientProtocol.handshake("sim", "raw", 0, null));
    }

    @Override
    public void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException {
        accepted |= FrameCodec.type(buffer, offset) == FrameType.HANDSHAKE;
        if (FrameCodec.type(buffer, offset) == FrameType.RESPONSE) {
            RequestCodec.decodeResponses(buffer, offset, length, responses::add);
        }
    }

    @Override
    public void onReceived() {}

    @Override
    public void onWritable() {}

    @Override
    public void onClosed(ClientChannel.Cause cause, String problem) {
        closed = true;
    }
}

package io.flotilla.fleet.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HandshakeRefusal;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Lane;
import io.flotilla.codec.RequestCodec;
import io.flotilla.config.Limits;
import io.flotilla.sim.ClientProcess;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.FrameParts;
import io.flotilla.testkit.TestFrames;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A connection to h1 that completes its handshake, and then sends whatever the test wants. */
final class RawClient implements ClientTransport.DialListener {
    final List<HostResponse> responses = new ArrayList<>();
    final ClientChannel channel;
    boolean closed;

    private final byte[] hello;
    private boolean accepted;
    private @Nullable HandshakeRefusal refusal;

    RawClient(Service service) {
        this(service, ClientProtocol.handshake("sim", "raw", 0, null));
        assertThat(refusal).isNull();
    }

    private RawClient(Service service, byte[] hello) {
        this.hello = hello;
        ClientProcess process = service.start("nowhere:1");
        process.kill(); // only its network is used
        channel = process.network().dial("h1:1", this);
        service.fleet.until(() -> accepted || refusal != null);
    }

    /** The server's answer to a client with these protocol levels, which it must refuse. */
    static HandshakeRefusal refusalOfLevels(Service service, int min, int max) {
        var hello = new Handshake(
                min, max, "sim", "raw", 0, 0, Lane.CLIENT, Limits.MAX_FRAME_BYTES, Handshake.CLUSTER_IDS, "raw");
        return Objects.requireNonNull(new RawClient(service, HandshakeCodec.encode(hello)).refusal);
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
        send(hello);
    }

    @Override
    public void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException {
        accepted |= FrameCodec.type(buffer, offset) == FrameType.HANDSHAKE;
        if (FrameCodec.type(buffer, offset) == FrameType.HANDSHAKE_REFUSED) {
            refusal = HandshakeCodec.decodeRefusal(buffer, offset, length);
        }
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

package io.flotilla.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Lane;
import io.flotilla.codec.RequestCodec;
import io.flotilla.config.Limits;
import io.flotilla.sim.Stage;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** A host without an engine. It has the features of release a3cde04 and sends the requests that a test gives it. */
public final class ScriptedPeer implements TransportListener {
    private final Stage stage;
    private final String name;
    private final Transport transport;
    private final List<HostResponse> responses = new ArrayList<>();

    public ScriptedPeer(Stage stage, String name) throws TransportException {
        this.stage = stage;
        this.name = name;
        this.transport = stage.impersonate(name);
        Map<String, String> addresses = new TreeMap<>();
        stage.hosts().keySet().forEach(host -> addresses.put(host, host + ":1"));
        transport.setAddresses(addresses);
        transport.start(this);
        stage.runFor(1_000);
    }

    /** The responses received so far. */
    public List<HostResponse> responses() {
        return responses;
    }

    public void send(String host, HostRequest request) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(request);
        sendFrame(host, writer);
    }

    public void send(String host, List<? extends HostMessage> messages) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.HOST);
        messages.forEach(writer::add);
        sendFrame(host, writer);
    }

    private void sendFrame(String host, FrameWriter writer) {
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        assertThat(transport.send(host, parts)).isTrue();
        transport.flush();
        stage.runFor(500);
    }

    @Override
    public byte[] handshake(String hostId) {
        return HandshakeCodec.encode(new Handshake(
                Handshake.MIN_LEVEL,
                Handshake.LEVEL,
                "sim",
                name,
                1,
                1,
                Lane.MESSAGES,
                Limits.MAX_FRAME_BYTES,
                Handshake.groupFeatures(0),
                hostId));
    }

    @Override
    public String accept(
            DirectBuffer frame, int offset, int length, @Nullable String expected, @Nullable String certified) {
        try {
            return HandshakeCodec.decode(frame, offset, length).hostId();
        } catch (BadFrameException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void onFrame(String from, DirectBuffer buffer, int offset, int length) throws BadFrameException {
        if (FrameCodec.type(buffer, offset) == FrameType.RESPONSE) {
            RequestCodec.decodeResponses(buffer, offset, length, responses::add);
        }
    }

    @Override
    public void onFramesEnd() {}

    @Override
    public void onConnected(String hostId) {}

    @Override
    public void onUnreachable(String hostId) {}
}

package io.flotilla.fleet;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RequestCodec;
import io.flotilla.sim.run.FaultyTransport;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.testkit.TestFrames;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;

/** A transport wrapper that records the bytes of the successful host calls that its host makes. */
public final class HostCallRecorder extends FaultyTransport {
    /** One call, with its request and answer in hexadecimal. */
    public record Exchange(String service, String request, String answer) {}

    private final Map<Long, HostRequest.CallHost> pending = new HashMap<>();
    private final Consumer<Exchange> sink;

    public HostCallRecorder(Transport transport, Consumer<Exchange> sink) {
        super(transport);
        this.sink = sink;
    }

    @Override
    public boolean send(String hostId, FrameParts frame) {
        ByteView bytes = new ByteView(TestFrames.bytes(frame));
        try {
            if (FrameCodec.type(bytes, 0) == FrameType.REQUEST) {
                RequestCodec.decodeRequests(bytes, 0, bytes.capacity(), this::onRequest);
            }
        } catch (BadFrameException e) {
            throw new AssertionError(e);
        }
        return super.send(hostId, frame);
    }

    @Override
    public void onFrame(String from, DirectBuffer buffer, int offset, int length) throws BadFrameException {
        if (FrameCodec.type(buffer, offset) == FrameType.RESPONSE) {
            RequestCodec.decodeResponses(buffer, offset, length, this::onResponse);
        }
        super.onFrame(from, buffer, offset, length);
    }

    private void onRequest(HostRequest request) {
        if (request instanceof HostRequest.CallHost call) {
            pending.put(call.requestId(), call);
        }
    }

    private void onResponse(HostResponse response) {
        HostRequest.CallHost call = pending.remove(response.requestId());
        if (call != null && response instanceof HostResponse.ProposeOk ok) {
            byte[] answer = Objects.requireNonNullElse(ok.data(), new byte[0]);
            sink.accept(new Exchange(
                    call.service(),
                    HexFormat.of().formatHex(call.request()),
                    HexFormat.of().formatHex(answer)));
        }
    }
}

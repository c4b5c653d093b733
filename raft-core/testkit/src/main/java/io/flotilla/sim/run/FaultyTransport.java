package io.flotilla.sim.run;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.MessageDecoder;
import io.flotilla.model.internal.Message;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportListener;
import io.flotilla.testkit.TestFrames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A transport wrapper that breaks the contract of {@link Transport}, for canaries. It passes on every call that a
 * canary does not override.
 */
public class FaultyTransport implements Transport, TransportListener {
    private final Transport end;
    private @Nullable TransportListener process;

    protected FaultyTransport(Transport end) {
        this.end = end;
    }

    /** Frames arrive at another host than they were sent to. */
    static Transport misdirects(Transport end) {
        return new FaultyTransport(end) {
            @Override
            public boolean send(String hostId, FrameParts frame) {
                for (String other : connections().keySet()) {
                    if (!other.equals(hostId)) {
                        return super.send(other, frame);
                    }
                }
                return super.send(hostId, frame);
            }
        };
    }

    /** Request frames arrive twice. */
    static Transport repeatsRequests(Transport end) {
        return new FaultyTransport(end) {
            @Override
            public void onFrame(String from, DirectBuffer buffer, int offset, int length) throws BadFrameException {
                super.onFrame(from, buffer, offset, length);
                if (FrameCodec.type(buffer, offset) == FrameType.REQUEST) {
                    super.onFrame(from, buffer, offset, length);
                }
            }
        };
    }

    /** Messages arrive with altered fields and valid checksums. */
    public static UnaryOperator<Transport> changes(UnaryOperator<Message> change) {
        return end -> new FaultyTransport(end) {
            private final FrameWriter writer = new FrameWriter();

            @Override
            public void onFrame(String from, DirectBuffer buffer, int offset, int length) throws BadFrameException {
                FrameType type = FrameCodec.type(buffer, offset);
                if (type != FrameType.MESSAGES && type != FrameType.CONTROL) {
                    super.onFrame(from, buffer, offset, length);
                    return;
                }
                List<Message> messages = new ArrayList<>();
                new MessageDecoder().decode(buffer, offset, length, messages::add);
                writer.begin(type);
                messages.forEach(message -> writer.add(change.apply(message)));
                FrameParts parts = new FrameParts();
                writer.finish(parts);
                byte[] changed = TestFrames.bytes(parts);
                super.onFrame(from, new ByteView(changed), 0, changed.length);
            }
        };
    }

    private TransportListener process() {
        TransportListener present = process;
        if (present == null) {
            throw new IllegalStateException("not started");
        }
        return present;
    }

    @Override
    public void start(TransportListener listener) throws TransportException {
        process = listener;
        end.start(this);
    }

    @Override
    public void setAddresses(Map<String, String> hostIdToAddress) {
        end.setAddresses(hostIdToAddress);
    }

    @Override
    public boolean send(String hostId, FrameParts frame) {
        return end.send(hostId, frame);
    }

    @Override
    public void flush() {
        end.flush();
    }

    @Override
    public @Nullable AgentRunner eventLoopRunner() {
        return end.eventLoopRunner();
    }

    @Override
    public String localAddress() {
        return end.localAddress();
    }

    @Override
    public Map<String, ConnectionInfo> connections() {
        return end.connections();
    }

    @Override
    public void close() {
        end.close();
    }

    @Override
    public byte[] handshake(String hostId) {
        return process().handshake(hostId);
    }

    @Override
    public String accept(
            DirectBuffer frame, int offset, int length, @Nullable String expected, @Nullable String certified)
            throws HandshakeRefusedException {
        return process().accept(frame, offset, length, expected, certified);
    }

    @Override
    public void onFrame(String from, DirectBuffer buffer, int offset, int length) throws BadFrameException {
        process().onFrame(from, buffer, offset, length);
    }

    @Override
    public void onFramesEnd() {
        process().onFramesEnd();
    }

    @Override
    public void onConnected(String hostId) {
        process().onConnected(hostId);
    }

    @Override
    public void onUnreachable(String hostId) {
        process().onUnreachable(hostId);
    }

    @Override
    public void onConnectionRefused(String hostId) {
        process().onConnectionRefused(hostId);
    }
}

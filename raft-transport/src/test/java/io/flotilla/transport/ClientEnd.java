package io.flotilla.transport;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.Lane;
import io.flotilla.config.Limits;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.testkit.TestFrames;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Either end of a client's connection. It records its events. Thread safe. */
class ClientEnd implements ClientTransport.DialListener {
    static final String DEPLOYMENT = "clients";
    static final byte[] HELLO = HandshakeCodec.encode(
            new Handshake(1, 1, DEPLOYMENT, "web", 0, 1, Lane.CLIENT, Limits.MAX_FRAME_BYTES, 0, "any"));

    final List<byte[]> frames = new CopyOnWriteArrayList<>();
    final AtomicInteger received = new AtomicInteger();
    final AtomicInteger writable = new AtomicInteger();
    final AtomicInteger closes = new AtomicInteger();
    volatile @Nullable ClientChannel channel;
    volatile @Nullable String certified;
    volatile boolean connected;
    volatile ClientChannel.@Nullable Cause cause;
    volatile String problem = "";

    /** Dials, and sends the handshake if the connection is established. */
    static ClientEnd dial(ClientTransport transport, String address) {
        ClientEnd end = new ClientEnd();
        end.channel = transport.dial(address, end);
        Waiting.until("the dial ends", () -> end.connected || end.isClosed());
        end.send(HELLO);
        return end;
    }

    ClientChannel channel() {
        return Objects.requireNonNull(channel);
    }

    void send(byte[] frame) {
        channel().send(TestFrames.parts(frame, 1000));
    }

    boolean isClosed() {
        return closes.get() > 0;
    }

    ClientEnd awaitFrames(int count) {
        Waiting.until(count + " frames arrive", () -> frames.size() >= count);
        return this;
    }

    ClientEnd awaitClosed() {
        Waiting.until("the connection ends", this::isClosed);
        return this;
    }

    @Override
    public void onConnected(@Nullable String certifiedHostId) {
        certified = certifiedHostId;
        connected = true;
    }

    @Override
    public void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException {
        byte[] frame = new byte[length];
        buffer.getBytes(offset, frame);
        frames.add(frame);
    }

    @Override
    public void onReceived() {
        received.incrementAndGet();
    }

    @Override
    public void onWritable() {
        writable.incrementAndGet();
    }

    @Override
    public void onClosed(ClientChannel.Cause why, String text) {
        cause = why;
        problem = text;
        closes.incrementAndGet();
    }
}

package io.flotilla.transport;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.Lane;
import io.flotilla.config.Limits;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.testkit.TestFrames;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A connection is replaced if it makes no progress or its peer has restarted, and not if it is only slow. */
@Tag("long")
class DeadConnectionTest {
    private static final String DEPLOYMENT = "progress";
    private static final int PROGRESS_MS = 1_000;
    private static final int HOUR_MS = 3_600_000;
    /** Only the progress timeout can end a connection during a test. */
    private static final TransportLimits LONG_FRAME_TIMEOUT = TransportLimits.DEFAULT.withTimeouts(10_000, HOUR_MS);

    private static final byte[] LARGEST_FRAME = TestFrames.data(1, Limits.MAX_FRAME_BYTES - FrameCodec.HEADER_LENGTH);

    private final List<AutoCloseable> opened = new ArrayList<>();

    private static class Listener extends RecordingListener {
        private final long progressMs;

        Listener(String hostId, long progressMs) {
            super(DEPLOYMENT, hostId);
            this.progressMs = progressMs;
        }

        @Override
        public long progressTimeoutNs() {
            return progressMs * 1_000_000;
        }
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void connectionWithoutProgressIsReplacedWhileTheOtherDirectionWorks() throws Exception {
        NettyTransport a = open("a", new Listener("a", PROGRESS_MS), LONG_FRAME_TIMEOUT);
        ServerSocket server = listenAsX(a);
        byte[] handshake = handshakeOfX(1, 0);
        RawPeer dialled = answer(a, server, handshake);
        RawPeer dialling = dial(a, handshake);
        byte[] keepalive = Keepalive.of(handshake);

        Waiting.until("both connections are closed", () -> {
            dialling.write(keepalive);
            return count(a, CloseReason.SILENT) == 2;
        });

        assertThat(dialled.isClosedByPeer()).isTrue();
        assertThat(dialling.isClosedByPeer()).isTrue();
        answer(a, server, handshake);
    }

    @Test
    void newProcessIsDialledAtOnceAndTheSameProcessIsNot() throws Exception {
        TransportLimits noRetries = new TransportLimits(64 << 20, 10_000, HOUR_MS, HOUR_MS, HOUR_MS, 1_024, 256);
        Listener listener = new Listener("a", HOUR_MS);
        NettyTransport a = open("a", listener, noRetries);
        ServerSocket server = listenAsX(a);
        RawPeer toFirstProcess = answer(a, server, handshakeOfX(1, 0));

        dial(a, handshakeOfX(1, 0)).write(TestFrames.data(1, 10));
        Waiting.until("the frame arrives", () -> listener.frameCount() == 1);
        assertThat(listener.events()).containsExactly("up x");

        dial(a, handshakeOfX(2, 0));
        assertThat(toFirstProcess.isClosedByPeer()).isTrue();
        answer(a, server, handshakeOfX(2, 0)).close();

        Waiting.until("a waits for its next attempt", () -> !isConnected(a, "x"));
        dial(a, handshakeOfX(3, 0));
        answer(a, server, handshakeOfX(3, 0));
    }

    @Test
    void pausedReceiverWithFullBuffersKeepsItsConnection() throws Exception {
        assumeTrue(Epoll.isAvailable(), "only the native transport sees TCP acknowledgements");
        CompletableFuture<Boolean> resume = new CompletableFuture<>();
        Listener sender = new Listener("a", PROGRESS_MS);
        Listener receiver = new Listener("b", PROGRESS_MS) {
            @Override
            public void onFrame(String from, DirectBuffer buffer, int offset, int length) throws BadFrameException {
                resume.join();
                super.onFrame(from, buffer, offset, length);
            }
        };
        NettyTransport a = open("a", sender, LONG_FRAME_TIMEOUT);
        NettyTransport b = open("b", receiver, LONG_FRAME_TIMEOUT);
        b.setAddresses(Map.of("a", a.localAddress()));
        Waiting.until("b connects", () -> isConnected(b, "a"));
        try {
            send(a, b.localAddress(), 12);
            Waiting.throughout(5 * PROGRESS_MS / 2, "the connection stays", () -> isConnected(a, "b"));
        } finally {
            resume.complete(true);
        }
        Waiting.until("all frames arrive", () -> receiver.frameCount() == 12);
        assertThat(sender.events()).containsExactly("up b");
        assertThat(receiver.events()).containsExactly("up a");
    }

    /** The frame takes longer than either timeout. */
    @Test
    void largeFrameOnASlowLinkIsNotInterrupted(@TempDir Path directory) throws Exception {
        sendOverSlowLink(directory, true, 350_000, 2 * PROGRESS_MS, 2 * PROGRESS_MS);
    }

    @Tag("release")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void largeFramePassesLessThanOneMegabitWithTheDefaultTimeouts(boolean tls, @TempDir Path directory)
            throws Exception {
        sendOverSlowLink(directory, tls, 90_000, 3_000, TransportLimits.DEFAULT.frameTimeoutMs());
    }

    private void sendOverSlowLink(Path directory, boolean tls, long bytesPerSecond, int progressMs, int frameMs)
            throws Exception {
        Certificates authority = new Certificates(directory, "authority");
        TransportLimits limits = TransportLimits.DEFAULT.withTimeouts(10_000, frameMs);
        Listener sender = new Listener("a", progressMs);
        Listener receiver = new Listener("b", progressMs);
        NettyTransportConfig plain = NettyTransportConfig.loopback();
        NettyTransport a = open("a", sender, (tls ? authority.host(DEPLOYMENT, "a") : plain).withLimits(limits));
        NettyTransport b = open("b", receiver, (tls ? authority.host(DEPLOYMENT, "b") : plain).withLimits(limits));
        b.setAddresses(Map.of("a", a.localAddress()));

        send(a, closeLater(new SlowLink(b.localAddress(), bytesPerSecond)).address(), 1);

        Waiting.until("the frame arrives", () -> receiver.frameCount() == 1 || !isConnected(a, "b"));
        assertThat(sender.events()).containsExactly("up b");
        assertThat(receiver.has("a", List.of(LARGEST_FRAME))).isTrue();
        assertThat(sender.frames()).as("progress reports stay in the transport").isEmpty();
    }

    private static void send(NettyTransport a, String addressOfB, int frames) {
        a.setAddresses(Map.of("b", addressOfB));
        Waiting.until("a connects", () -> isConnected(a, "b"));
        for (int i = 0; i < frames; i++) {
            assertThat(a.send("b", TestFrames.parts(LARGEST_FRAME))).isTrue();
        }
        a.flush();
    }

    private ServerSocket listenAsX(NettyTransport a) throws IOException {
        ServerSocket server = closeLater(new ServerSocket(0, 10, InetAddress.getLoopbackAddress()));
        server.setSoTimeout(30_000);
        a.setAddresses(Map.of("x", "127.0.0.1:" + server.getLocalPort()));
        return server;
    }

    private RawPeer answer(NettyTransport a, ServerSocket server, byte[] handshake) throws IOException {
        RawPeer dialled = closeLater(new RawPeer(server.accept()));
        dialled.readFrame();
        dialled.write(handshake);
        Waiting.until("a connects", () -> isConnected(a, "x"));
        return dialled;
    }

    private RawPeer dial(NettyTransport a, byte[] handshake) throws IOException {
        RawPeer dialling = closeLater(RawPeer.dial(a.localAddress())).write(handshake);
        dialling.readFrame();
        return dialling;
    }

    private static byte[] handshakeOfX(long process, long features) {
        return HandshakeCodec.encode(
                new Handshake(1, 1, DEPLOYMENT, "x", 1, process, Lane.MESSAGES, Limits.MAX_FRAME_BYTES, features, "a"));
    }

    private static boolean isConnected(NettyTransport from, String to) {
        return requireNonNull(from.connections().get(to)).connected();
    }

    private static long count(NettyTransport transport, CloseReason reason) {
        return requireNonNull(transport.closeCounts().get(reason));
    }

    private NettyTransport open(String hostId, Listener listener, TransportLimits limits) throws TransportException {
        return open(hostId, listener, NettyTransportConfig.loopback().withLimits(limits));
    }

    private NettyTransport open(String hostId, Listener listener, NettyTransportConfig config)
            throws TransportException {
        NettyTransport transport = closeLater((NettyTransport)
                NettyTransport.factory(config).create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime));
        transport.start(listener);
        return transport;
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        opened.add(resource);
        return resource;
    }
}

package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.testkit.RecordingListener;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Unauthenticated clients start TLS handshakes, each of which costs work, and never finish them. */
@Tag("slow")
class TlsFloodTest {
    private static final String DEPLOYMENT = "tls";
    private static final int PER_ADDRESS = 16;
    private static final TransportLimits LIMITS = TransportLimits.DEFAULT.withInbound(64, PER_ADDRESS);

    private final TransportContext context =
            new TransportContext(DEPLOYMENT, "b", System::nanoTime, LIMITS, DirectMemory.ofJvm());
    private final InboundConnections connections = new InboundConnections(LIMITS, (host, process) -> {});

    @TempDir
    private Path directory;

    private Certificates certificates;
    private byte[] hello;

    @BeforeEach
    void makeAHello() throws Exception {
        certificates = new Certificates(directory, "authority");
        SSLEngine stranger = certificates.rawClient(null).createSSLEngine();
        stranger.setUseClientMode(true);
        ByteBuffer bytes = ByteBuffer.allocate(stranger.getSession().getPacketBufferSize());
        stranger.wrap(ByteBuffer.allocate(0), bytes);
        hello = new byte[bytes.flip().remaining()];
        bytes.get(hello);
    }

    @Test
    void queuedStepsAreBoundedByThePendingConnectionLimit() throws Exception {
        try (TlsContexts tls = contexts()) {
            for (int i = 0; i < 40 * PER_ADDRESS; i++) {
                begin(tls);
                assertThat(tls.waitingSteps()).isLessThanOrEqualTo(PER_ADDRESS);
            }
        }
    }

    /** The step's result waits for the channel's event loop, which does not run here, so the step stays in progress. */
    @Test
    void connectionEvictedDuringAStepIsClosedAtOnce() throws Exception {
        try (TlsContexts tls = contexts()) {
            EmbeddedChannel first = begin(tls);
            for (int i = 1; i < PER_ADDRESS; i++) {
                begin(tls);
            }
            assertThat(first.isOpen()).isTrue();
            begin(tls);
            assertThat(first.isOpen()).isFalse();
        }
    }

    /** As above: incoming bytes cannot be processed yet. */
    @Test
    void connectionThatSendsTooMuchDuringAStepIsClosed() throws Exception {
        try (TlsContexts tls = contexts()) {
            EmbeddedChannel stranger = begin(tls);
            stranger.pipeline().fireChannelRead(Unpooled.buffer().writeZero(HandshakeBytes.MAX_BYTES - hello.length));
            assertThat(stranger.isOpen()).isTrue();
            ByteBuf more = Unpooled.buffer().writeZero(1);
            stranger.pipeline().fireChannelRead(more);
            assertThat(stranger.isOpen()).isFalse();
            assertThat(more.refCnt()).isZero();
        }
    }

    @Test
    void knownHostConnectsDuringAFlood() throws Exception {
        Deque<RawPeer> flood = new ArrayDeque<>();
        try (NettyTransport b = open("b");
                NettyTransport c = open("c")) {
            for (int i = 0; i < 10 * PER_ADDRESS; i++) {
                flood.add(RawPeer.dial(b.localAddress()).write(hello));
            }
            c.setAddresses(Map.of("b", b.localAddress()));
            Waiting.until(
                    "c is let in",
                    () -> Objects.requireNonNull(c.connections().get("b")).connected());
            assertThat(b.closeCounts().get(CloseReason.TOO_MANY)).isGreaterThanOrEqualTo(9L * PER_ADDRESS);
        }
        for (RawPeer peer : flood) {
            peer.close();
        }
    }

    /** Opens a connection and sends a TLS ClientHello. */
    private EmbeddedChannel begin(TlsContexts tls) {
        EmbeddedChannel channel = new EmbeddedChannel();
        Acceptor.admit(channel, context, tls, connections);
        channel.pipeline().fireChannelRead(Unpooled.wrappedBuffer(hello));
        return channel;
    }

    private TlsContexts contexts() throws Exception {
        NettyTransportConfig.TlsFiles files =
                Objects.requireNonNull(certificates.host(DEPLOYMENT, "b").tls());
        return new TlsContexts(files, DEPLOYMENT, "b", LIMITS.handshakeTimeoutMs());
    }

    private NettyTransport open(String hostId) throws Exception {
        NettyTransportConfig config = certificates.host(DEPLOYMENT, hostId).withLimits(LIMITS);
        NettyTransport transport = (NettyTransport)
                NettyTransport.factory(config).create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime);
        transport.start(new RecordingListener(DEPLOYMENT, hostId));
        return transport;
    }
}

package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With a peer that sends no progress reports, keepalives detect a path that silently drops everything. */
@Tag("slow")
class KeepaliveTest {
    private static final String DEPLOYMENT = "silence";
    private static final int TIMEOUT_MS = 400;
    private static final int LONG_MS = 4 * TIMEOUT_MS;

    private final RecordingListener aListener = new RecordingListener(DEPLOYMENT, "a");
    private NettyTransport a;
    private ServerSocket server;

    @BeforeEach
    void open() throws TransportException, IOException {
        a = open("a", aListener);
        server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void close() throws IOException {
        a.close();
        server.close();
    }

    @Test
    void bothConnectionsOfASilentHostEndAndItIsDialledAgain() throws Exception {
        a.setAddresses(Map.of("x", "127.0.0.1:" + server.getLocalPort()));
        byte[] handshake = new RecordingListener(DEPLOYMENT, "x").handshake("a");
        try (RawPeer dialled = new RawPeer(server.accept());
                RawPeer dialling = RawPeer.dial(a.localAddress()).handshake(DEPLOYMENT, "x", "a")) {
            dialled.readFrame();
            dialled.write(handshake);
            Waiting.until("a connects", () -> info("x").connected());
            assertThat(dialled.readFrame())
                    .as("a says that it lives")
                    .isEqualTo(Keepalive.of(aListener.handshake("x")));
            dialling.write(Keepalive.of(handshake));
            assertThat(dialling.isClosedByPeer()).isTrue();
            assertThat(dialled.isClosedByPeer()).isTrue();
            server.accept().close();
        }
        assertThat(count(CloseReason.SILENT)).isEqualTo(2);
        assertThat(aListener.frames()).as("signs of life are the transport's").isEmpty();
        Waiting.until("the listener knows", () -> aListener.events().contains("down x"));
    }

    @Test
    void anIdlePairOfHostsIsNotCut() throws TransportException {
        RecordingListener bListener = new RecordingListener(DEPLOYMENT, "b");
        try (NettyTransport b = open("b", bListener)) {
            a.setAddresses(Map.of("b", b.localAddress()));
            b.setAddresses(Map.of("a", a.localAddress()));
            Waiting.until(
                    "both connect",
                    () -> info("b").connected()
                            && Objects.requireNonNull(b.connections().get("a")).connected());
            Waiting.throughout(LONG_MS, "nobody is missed", () -> count(CloseReason.SILENT) == 0);
            assertThat(aListener.events()).containsExactly("up b");
            assertThat(bListener.events()).containsExactly("up a");
        }
    }

    private long count(CloseReason reason) {
        return Objects.requireNonNull(a.closeCounts().get(reason));
    }

    private ConnectionInfo info(String host) {
        return Objects.requireNonNull(a.connections().get(host));
    }

    private static NettyTransport open(String hostId, RecordingListener listener) throws TransportException {
        TransportLimits limits = TransportLimits.DEFAULT.withTimeouts(10_000, TIMEOUT_MS);
        NettyTransport transport = (NettyTransport)
                NettyTransport.factory(NettyTransportConfig.loopback().withLimits(limits))
                        .create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime);
        transport.start(listener);
        return transport;
    }
}

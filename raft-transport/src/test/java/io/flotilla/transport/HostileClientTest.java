package io.flotilla.transport;

import static io.flotilla.transport.ClientEnd.HELLO;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.FrameType;
import io.flotilla.config.Limits;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientTransport;
import io.flotilla.testkit.TestFrames;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A faulty client loses only its own connection. A peer and a healthy client beside it keep working. */
@Tag("slow")
class HostileClientTest {
    private static final NettyTransportConfig PLAIN = NettyTransportConfig.loopback();

    private final ClientRig rig = new ClientRig();
    private final List<RawPeer> raw = new ArrayList<>();
    private final NettyTransport server = rig.server(PLAIN);
    private final NettyTransport peer = rig.peerOf(server, PLAIN);
    private final ClientTransport client = rig.client(PLAIN);
    private final ClientEnd healthy =
            ClientEnd.dial(client, server.localAddress()).awaitFrames(1);

    HostileClientTest() throws Exception {}

    @AfterEach
    void healthyPeersAreStillServed() throws IOException {
        try (rig) {
            healthy.send(TestFrames.data(1, 10));
            healthy.awaitFrames(2);
            assertThat(peer.send("b", TestFrames.parts(TestFrames.data(1, 500_000))))
                    .isTrue();
            peer.flush();
            Waiting.until("the peer's frame arrives", () -> rig.listener.frameCount() == 1);
            for (RawPeer each : raw) {
                each.close();
            }
        }
    }

    @Test
    void badAndOversizedFramesCloseTheConnection() throws IOException {
        byte[] damaged = TestFrames.data(1, 100);
        damaged[50] ^= 1;
        List<byte[]> inputs = List.of(
                damaged,
                new byte[64],
                RawPeer.header(FrameType.REQUEST, Limits.MAX_FRAME_BYTES + 1),
                RawPeer.header(FrameType.REQUEST, -1),
                RawPeer.header(FrameType.HANDSHAKE, 5000));
        for (byte[] input : inputs) {
            assertThat(connect().write(input).isClosedByPeer()).isTrue();
            assertThat(last().awaitClosed().frames).containsExactly(HELLO);
        }
        assertThat(server.closeCounts()).containsEntry(CloseReason.BAD_FRAME, (long) inputs.size());
    }

    @Test
    void clientThatStopsReadingIsClosedAtTheLimit() throws IOException {
        connect();
        ClientEnd served = last();
        byte[] frame = TestFrames.data(1, 500_000);
        Waiting.until("it is closed", () -> {
            served.send(frame);
            assertThat(rig.memory.ofAccepted().heldBytes())
                    .isLessThanOrEqualTo(rig.memory.ofAccepted().limitBytes());
            return served.isClosed();
        });
        assertThat(served.problem).contains("direct memory");
        assertThat(rig.memory.heldBytes()).as("the share of the peers").isZero();
    }

    @Test
    void partialFramesAreLimitedAndTheLargestGoesFirst() throws IOException {
        connect().write(Arrays.copyOf(TestFrames.data(1, 2000), 1000));
        ClientEnd small = last();
        byte[] most = Arrays.copyOf(TestFrames.data(1, 1_000_000), 999_000);
        for (int i = 0; i < 12; i++) {
            connect().write(most);
        }
        Waiting.until(
                "four fit",
                () -> rig.accepted.stream().filter(ClientEnd::isClosed).count() >= 8);
        assertThat(small.isClosed()).isFalse();
    }

    @Test
    void burstOfConnectionsFromOneAddressDoesNotKeepAPeerOut() throws Exception {
        for (int i = 0; i < 2000; i++) {
            RawPeer each = RawPeer.dial(server.localAddress());
            raw.add(i % 2 == 0 ? each.write(HELLO) : each);
        }
        NettyTransport late = rig.host("c", PLAIN);
        late.setAddresses(Map.of("b", server.localAddress()));
        Waiting.until(
                "c connects",
                () -> late.connections().values().iterator().next().connected());
    }

    @Test
    void clientClosesOnABadFrameFromItsServerOrWhenItsListenerSaysSo() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            for (byte[] input : List.of(RawPeer.header(FrameType.RESPONSE, Integer.MAX_VALUE), HELLO)) {
                ClientEnd end = new ClientEnd() {
                    @Override
                    public void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException {
                        throw new BadFrameException("this frame is unwanted");
                    }
                };
                client.dial("127.0.0.1:" + socket.getLocalPort(), end);
                try (RawPeer fake = new RawPeer(socket.accept())) {
                    assertThat(fake.write(input).isClosedByPeer()).isTrue();
                }
                assertThat(end.awaitClosed().problem).contains("frame");
            }
        }
    }

    private RawPeer connect() throws IOException {
        RawPeer connection = RawPeer.dial(server.localAddress());
        raw.add(connection);
        connection.write(HELLO).readFrame();
        return connection;
    }

    private ClientEnd last() {
        return rig.accepted.get(rig.accepted.size() - 1);
    }
}

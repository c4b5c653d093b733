package io.flotilla.transport;

import static io.flotilla.transport.ClientEnd.HELLO;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.spi.ClientChannel.Cause;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.flotilla.testkit.TestFrames;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The contract of a client's connection, in plaintext. */
@Tag("slow")
class ClientTransportTest {
    private static final NettyTransportConfig PLAIN = NettyTransportConfig.loopback();

    private final ClientRig rig = new ClientRig();

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void framesOfEveryTypeFlowBothWaysInOrderAndBypassTheHostsListener() throws Exception {
        ClientEnd end = ClientEnd.dial(rig.client(PLAIN), rig.server(PLAIN).localAddress());
        List<byte[]> sent = List.of(
                HELLO,
                TestFrames.data(1, 1_000_000),
                TestFrames.frame(FrameType.CONTROL, new byte[3]),
                TestFrames.frame(200, new byte[5]),
                HELLO);
        sent.subList(1, sent.size()).forEach(end::send);

        assertThat(end.awaitFrames(sent.size()).frames).containsExactlyElementsOf(sent);
        assertThat(end.certified).isNull();
        Waiting.until(
                "both ends saw bytes",
                () -> end.received.get() > 0 && rig.accepted.get(0).received.get() > 0);
        assertThat(rig.listener.frameCount()).isZero();
        assertThat(rig.listener.frameEnds()).isZero();

        end.channel().close();
        assertThat(end.awaitClosed().cause).isEqualTo(Cause.NETWORK);
        rig.accepted.get(0).awaitClosed();
    }

    @Test
    void clientIsClosedWithoutAnAnswerUntilTheHostServesClients() throws Exception {
        ClientEnd end = ClientEnd.dial(rig.client(PLAIN), rig.host("b", PLAIN).localAddress());
        assertThat(end.awaitClosed().cause).isEqualTo(Cause.NETWORK);
        assertThat(end.frames).isEmpty();
    }

    @Test
    void acceptorsRefusalReachesTheClient() throws Exception {
        NettyTransport server = rig.host("b", PLAIN);
        server.acceptClients((channel, name) -> {
            throw new HandshakeRefusedException(Reason.ACCESS, "no clients");
        });
        ClientEnd end = ClientEnd.dial(rig.client(PLAIN), server.localAddress()).awaitClosed();
        assertThat(end.frames).containsExactly(HandshakeCodec.encodeRefusal(Reason.ACCESS, "no clients"));
        assertThat(end.cause).isEqualTo(Cause.REFUSED);
        assertThat(end.problem).contains("no clients");
    }

    @Test
    void frameSentJustBeforeTheCloseArrives() throws Exception {
        byte[] refusal = HandshakeCodec.encodeRefusal(Reason.LIMITS, "too many");
        NettyTransport server = rig.host("b", PLAIN);
        server.acceptClients((channel, name) -> {
            channel.send(TestFrames.parts(refusal));
            channel.close();
            return new ClientEnd();
        });
        ClientTransport client = rig.client(PLAIN);
        for (int i = 0; i < 20; i++) {
            ClientEnd end = ClientEnd.dial(client, server.localAddress());
            end.send(TestFrames.data(i, 100));
            assertThat(end.awaitClosed().frames).containsExactly(refusal);
            assertThat(end.cause).isEqualTo(Cause.NETWORK);
        }
    }

    @Test
    void pausedReaderMakesTheSenderUnwritableUntilItResumes() throws Exception {
        NettyTransport server = rig.server(PLAIN.withLimits(TransportLimits.DEFAULT.withTimeouts(10_000, 50)));
        ClientEnd end = ClientEnd.dial(rig.client(PLAIN), server.localAddress()).awaitFrames(1);
        ClientEnd served = rig.accepted.get(0);
        end.channel().setReading(false);
        int count = 500;
        byte[] frame = TestFrames.data(1, 60_000);
        int[] sent = {0};
        Runnable fill = () -> {
            for (; sent[0] < count && served.channel().isWritable(); sent[0]++) {
                served.send(frame);
            }
        };
        Waiting.throughout(400, "the socket does not take everything", () -> {
            fill.run();
            return sent[0] < count && !served.isClosed();
        });
        assertThat(rig.memory.ofAccepted().heldBytes()).isLessThan(2L * NettyClientChannel.HIGH_WATER_BYTES);

        end.channel().setReading(true);
        Waiting.until("everything arrives", () -> {
            fill.run();
            return end.frames.size() == count + 1;
        });
        assertThat(served.writable.get()).isPositive();
    }

    @Test
    void clientsDoNotCountAgainstTheLimitOfInboundConnections() throws Exception {
        NettyTransport server = rig.server(PLAIN.withLimits(TransportLimits.DEFAULT.withInbound(2, 2)));
        ClientTransport client = rig.client(PLAIN);
        for (int i = 0; i < 10; i++) {
            ClientEnd.dial(client, server.localAddress()).awaitFrames(1);
        }
        rig.peerOf(server, PLAIN);
        assertThat(rig.accepted).hasSize(10).noneMatch(ClientEnd::isClosed);
    }

    @Test
    void forbiddenOrMalformedAddressIsRefusedWithoutALookup() throws Exception {
        ClientTransport client = rig.client(PLAIN, name -> {
            throw new UnknownHostException("looked up");
        });
        for (String address : List.of("server.invalid:7001", "no-port")) {
            ClientEnd end = ClientEnd.dial(client, address);
            assertThat(end.cause).isEqualTo(Cause.REFUSED);
            assertThat(end.problem).isEqualTo(client.refusal(address));
        }
        ClientEnd unknown = ClientEnd.dial(client, "localhost:7001");
        assertThat(unknown.cause).isEqualTo(Cause.NETWORK);
        assertThat(unknown.problem).contains("cannot look up localhost");
    }

    @Test
    void everyAddressOfANameIsTried() throws Exception {
        int port = HostAddress.parse(rig.server(PLAIN).localAddress()).port();
        ClientTransport client =
                rig.client(PLAIN, name -> new InetAddress[] {
                    InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), InetAddress.getLoopbackAddress()
                });
        ClientEnd.dial(client, "localhost:" + port).awaitFrames(1);
    }

    @Test
    void closeAbandonsADialAndTheTransportEndsAllOthers() throws Exception {
        CompletableFuture<InetAddress[]> lookup = new CompletableFuture<>();
        NettyTransport server = rig.server(PLAIN);
        ClientTransport client = rig.client(PLAIN, name -> lookup.join());
        ClientEnd abandoned = new ClientEnd();
        client.dial("localhost:" + HostAddress.parse(server.localAddress()).port(), abandoned)
                .close();
        abandoned.awaitClosed();
        lookup.complete(new InetAddress[] {InetAddress.getLoopbackAddress()});
        ClientEnd open = ClientEnd.dial(client, server.localAddress()).awaitFrames(1);

        client.close();

        assertThat(open.closes).hasValue(1);
        assertThat(abandoned.closes).hasValue(1);
        assertThat(abandoned.connected).isFalse();
        assertThat(ClientEnd.dial(client, server.localAddress()).problem).contains("closed");
    }
}

package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.testkit.TestFrames;
import io.flotilla.transport.internal.DirectMemory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A connection that holds much direct memory leaves at least as much for the others. */
@Tag("slow")
class DirectMemoryTest {
    private static final int MIB = 1 << 20;
    private static final String DEPLOYMENT = "memory";

    @Test
    void shareTakesAtMostHalfOfTheFreeMemory() {
        DirectMemory memory = new DirectMemory(24 * MIB);
        DirectMemory.Share first = memory.share();
        DirectMemory.Share second = memory.share();
        assertThat(memory.limitBytes()).isEqualTo(12 * MIB);
        assertThat(first.take(6 * MIB)).isTrue();
        assertThat(first.take(1)).isFalse();
        assertThat(second.take(3 * MIB)).isTrue();
        assertThat(second.take(1)).isFalse();
        assertThat(second.takeUrgent(MIB))
                .as("what is urgent may hold twice as much")
                .isTrue();
        assertThat(second.takeUrgent(MIB)).isFalse();
        assertThat(second.take(0)).isTrue();
        assertThat(memory.heldBytes()).isEqualTo(10 * MIB);

        first.give(6 * MIB);
        assertThat(first.heldBytes()).isZero();
        assertThat(first.take(4 * MIB)).isTrue();
    }

    @Test
    void tooLittleForFramesIsRefusedAtTheStart() {
        assertThatThrownBy(() -> open("a", new DirectMemory(4 * MIB), new RecordingListener(DEPLOYMENT, "a")))
                .isInstanceOf(TransportException.class)
                .hasMessageContaining("4194304 bytes")
                .hasMessageContaining("-XX:MaxDirectMemorySize");
    }

    /** Three of them could hold 192 MiB by their own limits. */
    @Test
    void hostsThatDoNotReadTakeNothingFromOneThatDoes() throws Exception {
        DirectMemory memory = new DirectMemory(16 * MIB);
        RecordingListener bListener = new RecordingListener(DEPLOYMENT, "b");
        List<RawPeer> deaf = new ArrayList<>();
        try (ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                NettyTransport a = open("a", memory, new RecordingListener(DEPLOYMENT, "a"));
                NettyTransport b = open("b", DirectMemory.ofJvm(), bListener)) {
            String deafAddress = "127.0.0.1:" + server.getLocalPort();
            a.setAddresses(Map.of("b", b.localAddress(), "x", deafAddress, "y", deafAddress, "z", deafAddress));
            for (int i = 0; i < 3; i++) {
                deaf.add(answer(server));
            }
            Waiting.until(
                    "all are connected", () -> a.connections().values().stream().allMatch(ConnectionInfo::connected));
            byte[] big = TestFrames.data(1, 200_000);
            Waiting.until("all queues are full", () -> {
                boolean taken = false;
                for (String host : List.of("x", "y", "z")) {
                    taken |= a.send(host, TestFrames.parts(big));
                }
                a.flush();
                return !taken;
            });
            assertThat(memory.heldBytes()).isBetween(memory.limitBytes() / 2, memory.limitBytes());
            for (int i = 1; i <= 100; i++) {
                int frames = i;
                assertThat(a.send("b", TestFrames.parts(big))).isTrue();
                a.flush();
                Waiting.until("it arrives", () -> bListener.frameCount() == frames);
            }
            assertThat(Objects.requireNonNull(a.connections().get("b")).framesDropped())
                    .isZero();
        } finally {
            for (RawPeer peer : deaf) {
                peer.close();
            }
        }
        assertThat(memory.heldBytes()).isZero();
    }

    /** Accepts a handshake under the dialled host id, and then stops reading. */
    private static RawPeer answer(ServerSocket server) throws IOException, BadFrameException {
        RawPeer peer = new RawPeer(server.accept());
        byte[] frame = peer.readFrame();
        Handshake handshake = HandshakeCodec.decode(new ByteView(frame), 0, frame.length);
        return peer.write(new RecordingListener(DEPLOYMENT, handshake.targetHostId()).handshake("a"));
    }

    private static NettyTransport open(String hostId, DirectMemory memory, RecordingListener listener)
            throws TransportException {
        NettyTransport transport = (NettyTransport)
                NettyTransport.factory(NettyTransportConfig.loopback(), InetAddress::getAllByName, memory)
                        .create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime);
        transport.start(listener);
        return transport;
    }
}

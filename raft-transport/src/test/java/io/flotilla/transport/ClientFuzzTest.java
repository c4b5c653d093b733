package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.testkit.TestFrames;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever follows a client's handshake, nothing reaches the host's listener, and all memory is released. */
@Tag("long")
class ClientFuzzTest {
    @FuzzTest
    void bytes(FuzzedDataProvider data) {
        check(data.consumeInt(1, 4096), data.consumeBoolean(), data.consumeRemainingAsBytes());
    }

    @Test
    void framesWithRandomTypesAndDamage() {
        Random random = new Random(Long.getLong("property.seed", 1));
        for (int i = 0; i < 1000; i++) {
            byte[] frame = TestFrames.frame(random.nextInt(16), new byte[random.nextInt(6000)]);
            frame[random.nextInt(12)] ^= (byte) (random.nextBoolean() ? 0 : 1 << random.nextInt(8));
            check(1 + random.nextInt(4096), false, frame);
        }
    }

    private static void check(int piece, boolean repaired, byte[] bytes) {
        if (repaired) {
            AssemblerFuzzTest.repair(bytes);
        }
        DirectMemory memory = new DirectMemory(32 << 20);
        TransportContext context =
                new TransportContext(ClientEnd.DEPLOYMENT, "b", () -> 0, TransportLimits.DEFAULT, memory);
        RecordingListener host = new RecordingListener(ClientEnd.DEPLOYMENT, "b");
        context.setListener(host);
        InboundConnections connections = new InboundConnections(context.limits, (hostId, process) -> {});
        ClientEnd end = new ClientEnd();
        connections.setAcceptor((channel, name) -> end);
        UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.config().setAllocator(allocator);
        Acceptor.admit(channel, context, null, connections);
        channel.pipeline().fireChannelActive();

        channel.writeInbound(Unpooled.wrappedBuffer(ClientEnd.HELLO));
        for (int at = 0; at < bytes.length && channel.isOpen(); at += piece) {
            channel.writeInbound(Unpooled.wrappedBuffer(bytes, at, Math.min(piece, bytes.length - at)));
            assertThat(memory.ofAccepted().heldBytes())
                    .isEqualTo(allocator.metric().usedDirectMemory());
        }
        channel.finishAndReleaseAll();

        assertThat(end.frames).startsWith(ClientEnd.HELLO);
        assertThat(end.closes).hasValue(1);
        assertThat(host.frameCount() + host.frameEnds()).isZero();
        assertThat(context.stats.closeCounts()).containsEntry(CloseReason.INTERNAL, 0L);
        assertThat(memory.ofAccepted().heldBytes()).isZero();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }
}

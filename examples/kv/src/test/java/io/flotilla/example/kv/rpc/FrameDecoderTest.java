package io.flotilla.example.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.junit.jupiter.api.Test;

/** A partly received call counts against the node's memory limit. */
class FrameDecoderTest {
    private static final int FRAME_BYTES = 1_000_000;

    private final DirectMemory memory = DirectMemory.ofJvm();
    private final DirectMemory.Share mine = memory.share();
    private final EmbeddedChannel channel = new EmbeddedChannel(new FrameDecoder(FRAME_BYTES, mine));

    @Test
    void partialFrameHoldsMemoryUntilCompleteOrClosed() {
        channel.writeInbound(Unpooled.buffer().writeInt(FRAME_BYTES).writeZero(300_000));
        channel.writeInbound(Unpooled.buffer().writeZero(300_000));
        assertThat(mine.heldBytes()).isEqualTo(600_004);
        channel.writeInbound(Unpooled.buffer().writeZero(400_000));
        assertThat(mine.heldBytes()).isZero();
        assertThat(channel.<Object>readInbound()).isInstanceOf(byte[].class);

        channel.writeInbound(Unpooled.buffer().writeInt(FRAME_BYTES).writeZero(300_000));
        channel.close().syncUninterruptibly();
        assertThat(mine.heldBytes()).as("its client has gone").isZero();
    }

    @Test
    void oversizedCallIsIdentifiedWhenItsHeaderArrivesInPieces() throws Exception {
        TMessage call = new TMessage("put", TMessageType.CALL, 77);
        channel.writeInbound(Unpooled.buffer().writeInt(FRAME_BYTES + 1));
        for (byte each : RawClient.message(protocol -> protocol.writeMessageBegin(call))) {
            channel.writeInbound(Unpooled.buffer().writeByte(each));
        }
        assertThat(channel.<Object>readInbound()).isEqualTo(new FrameDecoder.BadLength(FRAME_BYTES + 1, call));
    }

    @Test
    void withoutMemoryACallIsRefused() {
        List<DirectMemory.Share> others = new ArrayList<>();
        try {
            while (memory.limitBytes() - memory.heldBytes() > FRAME_BYTES / 2) {
                DirectMemory.Share other = memory.share();
                assertThat(other.take((memory.limitBytes() - memory.heldBytes()) / 2))
                        .isTrue();
                others.add(other);
            }
            channel.writeInbound(Unpooled.buffer().writeInt(FRAME_BYTES).writeZero(FRAME_BYTES / 2));
            assertThat(channel.<Object>readInbound()).isInstanceOf(FrameDecoder.NoMemory.class);
            assertThat(mine.heldBytes()).isZero();
        } finally {
            others.forEach(other -> other.give(other.heldBytes()));
        }
    }
}

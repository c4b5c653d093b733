package io.flotilla.example.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.flow.FlowControlHandler;
import java.util.Arrays;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.transport.TMemoryInputTransport;
import org.junit.jupiter.api.Tag;

/**
 * For any bytes in any fragments, every response is valid Thrift, no exception escapes the connection, and memory is
 * proportional to the input.
 */
@Tag("long")
class ThriftFuzzTest {
    /**
     * A byte may come alone, and Netty's watch for leaks, in tests at its most thorough, keeps a stack trace of each
     * touch of a buffer.
     */
    private static final int FACTOR = 32 * 1024;

    @FuzzTest
    void calls(FuzzedDataProvider data) throws Exception {
        int piece = data.consumeInt(1, 512);
        byte[] all = data.consumeRemainingAsBytes();
        AllocationMeter.bounded(all.length, FACTOR, () -> answer(all, piece));
    }

    private static void answer(byte[] all, int piece) throws Exception {
        ThriftLimits limits = ThriftLimits.DEFAULT;
        TimeoutHandler watch = new TimeoutHandler(limits.timeouts());
        EmbeddedChannel channel = new EmbeddedChannel(
                watch,
                new FrameDecoder(limits.frameBytes(), DirectMemory.ofJvm().share()),
                new FlowControlHandler(),
                new ThriftConnection(new Calls(new FakeKvService(), limits), limits, watch));
        for (int at = 0; at < all.length && channel.isOpen(); at += piece) {
            byte[] part = Arrays.copyOfRange(all, at, Math.min(all.length, at + piece));
            channel.writeInbound(Unpooled.wrappedBuffer(part));
        }
        channel.checkException();
        for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
            byte[] bytes = ByteBufUtil.getBytes(out);
            if (bytes.length == 0) {
                continue; // an oversized oneway message closes the connection without a reply
            }
            boolean framed = out.getInt(0) == bytes.length - 4;
            out.release();
            int start = framed ? 4 : 0;
            var reply = new TBinaryProtocol(new TMemoryInputTransport(bytes, start, bytes.length - start), true, true);
            assertThat(reply.readMessageBegin().type).isIn(TMessageType.REPLY, TMessageType.EXCEPTION);
        }
        channel.finishAndReleaseAll();
    }
}

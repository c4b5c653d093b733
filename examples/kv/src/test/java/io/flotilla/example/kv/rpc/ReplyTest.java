package io.flotilla.example.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.Arrays;
import java.util.Random;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.transport.TMemoryBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplyTest {
    /** With 65,502 characters, the frame fills its first segment exactly. */
    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "200, 0",
        "65501, 65501",
        "65502, 65502",
        "65503, 65503",
        "200000, 0",
        "10, 200000",
        "8000000, 8000000"
    })
    @SuppressWarnings("ByteBufferBackingArray") // measures the whole arrays
    void aReplyOfAnySizeIsEncodedInSmallArrays(int characters, int estimate) throws TException {
        String text = new Random(characters)
                .ints(characters, 'a', 'z')
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        Reply reply =
                Reply.result(new TMessage("get", TMessageType.CALL, 7), new TApplicationException(text), estimate);
        TMemoryBuffer whole = new TMemoryBuffer(0);
        TBinaryProtocol protocol = new TBinaryProtocol(whole);
        protocol.writeMessageBegin(reply.head());
        reply.body().write(protocol);
        byte[] expected = Arrays.copyOf(whole.getArray(), whole.length());

        ByteBuf frame = reply.encodeFramed();

        assertThat(frame.readableBytes()).isEqualTo(characters + 34);
        assertThat(frame.nioBuffers()).allMatch(segment -> segment.array().length <= SegmentedBuffer.SEGMENT_BYTES);
        assertThat(Arrays.stream(frame.nioBuffers())
                        .mapToInt(segment -> segment.array().length)
                        .sum())
                .as("allocated bytes")
                .isLessThanOrEqualTo(estimate >= characters ? estimate + 128 : 2 * frame.readableBytes());
        assertThat(frame.readInt()).isEqualTo(expected.length);
        assertThat(Arrays.mismatch(ByteBufUtil.getBytes(frame), expected)).isEqualTo(-1);
        assertThat(Arrays.mismatch(ByteBufUtil.getBytes(reply.encodeUnframed()), expected))
                .isEqualTo(-1);
    }
}

package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.spi.BadFrameException;
import io.flotilla.testkit.TestFrames;
import java.util.HexFormat;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReceiptTest {
    private static final Receipt RECEIPT = new Receipt(new Receipt.Request(1, 2, 3, 4, 5), 6, 7);
    private static final String REQUEST_FIELDS =
            "01000000000000000200000000000000030000000000000004000000000000000500000000000000";

    private final byte[] request = HexFormat.of().parseHex("3400000001090000168db4a0" + REQUEST_FIELDS);
    private final byte[] receipt =
            HexFormat.of().parseHex("44000000010a0000373cabba" + REQUEST_FIELDS + "06000000000000000700000000000000");

    @Test
    void encodingMatchesTheGoldenBytes() throws BadFrameException {
        assertThat(TestFrames.bytes(RECEIPT.request().encode())).isEqualTo(request);
        assertThat(TestFrames.bytes(RECEIPT.encode())).isEqualTo(receipt);
        assertThat(Receipt.Request.decode(new ByteView(request), 0, request.length))
                .isEqualTo(RECEIPT.request());
        assertThat(Receipt.decode(new ByteView(receipt), 0, receipt.length)).isEqualTo(RECEIPT);
    }

    @Test
    void aTruncatedReceiptIsABadFrame() {
        IntStream.range(FrameCodec.HEADER_LENGTH, receipt.length)
                .forEach(length -> assertThatThrownBy(() -> Receipt.decode(new ByteView(receipt), 0, length))
                        .isInstanceOf(BadFrameException.class));
    }
}

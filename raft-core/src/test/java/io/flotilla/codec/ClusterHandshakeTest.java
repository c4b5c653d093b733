package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterId;
import io.flotilla.buffer.ByteView;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.spi.BadFrameException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterHandshakeTest {
    @ParameterizedTest
    @ValueSource(strings = {"0123456789abcdef", "0123456789abcdef-12-fedcba9876543210"})
    void idIsTheLastField(String id) throws BadFrameException {
        byte[] frame = ClientProtocol.handshake("orders", "a", 0, ClusterId.parse(id));
        int emptyAddressAndPositions = Short.BYTES + 8 * Long.BYTES;
        assertThat(frame)
                .hasSize(ClientProtocol.handshake("orders", "a", 0, null).length
                        + emptyAddressAndPositions
                        + Short.BYTES
                        + id.length())
                .endsWith(id.getBytes(StandardCharsets.UTF_8));
        assertThat(HandshakeCodec.decode(new ByteView(frame), 0, frame.length).cluster())
                .hasToString(id);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void flagsFollowTheIdInOneByte(int flags) throws BadFrameException {
        byte[] frame = HandshakeCodec.encode(withFlags(flags));
        assertThat(frame)
                .hasSize(HandshakeCodec.encode(withFlags(0)).length + 1)
                .endsWith((byte) flags);
        assertThat(HandshakeCodec.decode(new ByteView(frame), 0, frame.length)).isEqualTo(withFlags(flags));
    }

    private static Handshake withFlags(int flags) {
        ClusterId id = ClusterId.parse("0123456789abcdef");
        return new Handshake(
                1, 1, "orders", "a", 1, 2, Lane.MESSAGES, 3, 0, "b", "", StorePoint.NONE, StorePoint.NONE, id, flags);
    }
}

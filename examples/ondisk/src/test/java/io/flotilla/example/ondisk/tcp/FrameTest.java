package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameTest {
    @Test
    void framesAndMessagesAreThoseOfMraft() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Frame.write(out, new Message("read", new byte[] {7}).encode());

        assertThat(hex(out.toByteArray()))
                .isEqualTo("0900000000000000" + "04000000" + hex("read".getBytes(UTF_8)) + "07");
        byte[] frame = read(out.toByteArray());
        assertThat(frame).isNotNull();
        Message answer = Message.decode(frame == null ? new byte[0] : frame).response(Message.OK, new byte[] {8});
        assertThat(hex(answer.encode())).isEqualTo("04000000" + hex("read".getBytes(UTF_8)) + "31" + "08");
    }

    @Test
    void aStreamMayEndBetweenFramesOnly() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Frame.write(out, new byte[] {1, 2, 3});
        byte[] whole = out.toByteArray();

        assertThat(read(new byte[0])).isNull();
        for (int length = 1; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> read(cut)).isInstanceOf(IOException.class).hasMessageContaining("the stream ends");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0100100000000000", "ffffffffffffffff", "0000000000000080", "0000000001000000"})
    void invalidLengthIsRefused(String length) {
        assertThatThrownBy(() -> read(HexFormat.of().parseHex(length)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("at most 1048576 bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "040000", "05000000" + "72656164", "ffffffff", "00000080"})
    void aFrameWithoutACommandIsRefused(String frame) {
        assertThatThrownBy(() -> Message.decode(HexFormat.of().parseHex(frame)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("holds no command");
    }

    private static byte @Nullable [] read(byte[] bytes) throws IOException {
        return Frame.read(new DataInputStream(new ByteArrayInputStream(bytes)));
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}

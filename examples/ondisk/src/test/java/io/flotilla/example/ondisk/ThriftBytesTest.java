package io.flotilla.example.ondisk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.ondisk.thrift.Command;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import io.flotilla.example.ondisk.thrift.ReadArgument;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ThriftBytesTest {
    private static final RaftAttribute ATTRIBUTE = new RaftAttribute(-1, "näme", List.of(7, -7), Map.of("a", "b"), 5);

    @Test
    void structsRoundTrip() {
        Command command = new Command("command", 10_000, "key", ByteBuffer.wrap("value".getBytes(UTF_8)));

        assertThat(ThriftBytes.decode(ThriftBytes.encode(command), new Command()))
                .isEqualTo(command);
        assertThat(ThriftBytes.decode(ThriftBytes.encode(ATTRIBUTE), new RaftAttribute()))
                .isEqualTo(ATTRIBUTE);
    }

    /** Type, field id, value, for each field; 00 at the end. */
    @Test
    void bytesAreThoseOfTheBinaryProtocolWithMraftsFieldIds() {
        assertThat(hex(ThriftBytes.encode(new ReadArgument("k", 2, true))))
                .isEqualTo("0b0001" + "00000001" + "6b" + "0a0002" + "0000000000000002" + "020003" + "01" + "00");
        assertThat(hex(ThriftBytes.encode(new Command("c", 2, "k", ByteBuffer.wrap(new byte[] {(byte) 0xff})))))
                .isEqualTo("0b0001" + "00000001" + "63" + "0a0002" + "0000000000000002" + "0b0003" + "00000001" + "6b"
                        + "0b0004" + "00000001" + "ff" + "00");
        assertThat(hex(ThriftBytes.encode(new RaftAttribute(1, "n", List.of(3), Map.of("a", "b"), 4))))
                .isEqualTo("0a0001" + "0000000000000001" + "0b0002" + "00000001" + "6e" + "0f0003" + "08" + "00000001"
                        + "00000003" + "0d0004" + "0b0b" + "00000001" + "00000001" + "61" + "00000001" + "62" + "0a0005"
                        + "0000000000000004" + "00");
    }

    @Test
    void truncatedOrTrailingBytesAreRefused() {
        byte[] whole = ThriftBytes.encode(ATTRIBUTE);
        for (int length = 0; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertRefused(cut, length + " bytes are not a valid Thrift RaftAttribute");
        }
        assertRefused(Arrays.copyOf(whole, whole.length + 2), "2 trailing bytes");
    }

    @Test
    void lengthsThatTheBytesCannotHoldAreRefusedBeforeMemoryIsTaken() {
        assertRefused(HexFormat.of().parseHex("0b0002" + "7fffffff"), "not a valid Thrift RaftAttribute");
        assertRefused(HexFormat.of().parseHex("0b0002" + "ffffffff"), "not a valid Thrift RaftAttribute");
        assertRefused(HexFormat.of().parseHex("0f0003" + "08" + "7fffffff"), "not a valid Thrift RaftAttribute");
        assertRefused(HexFormat.of().parseHex("0d0004" + "0b0b" + "7fffffff"), "not a valid Thrift RaftAttribute");
    }

    /** An unknown field that holds deeply nested structs. */
    @Test
    void deepNestingIsRefused() {
        assertRefused(HexFormat.of().parseHex("0c0063".repeat(100_000)), "depth");
    }

    private static void assertRefused(byte[] bytes, String words) {
        assertThatThrownBy(() -> ThriftBytes.decode(bytes, new RaftAttribute()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(words);
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}

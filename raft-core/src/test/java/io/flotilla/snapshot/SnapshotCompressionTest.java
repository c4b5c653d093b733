package io.flotilla.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The format of compressed snapshot blocks, and its handling of damage. */
class SnapshotCompressionTest {
    /** 300 zeros: the length, then the LZ4 block. */
    private final byte[] golden = HexFormat.of().parseHex("2c010000" + "1f000100ff14500000000000");

    @Test
    void goldenBytesAreReadAndWritten() throws IOException {
        assertThat(SnapshotCompression.decompress(golden)).isEqualTo(new byte[300]);
        assertThat(SnapshotCompression.compress(new byte[300], 300)).isEqualTo(golden);
    }

    @Test
    void truncatedBlockIsRejected() {
        for (int length = 0; length < golden.length; length++) {
            assertCorrupt(Arrays.copyOf(golden, length));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 299, 301, SnapshotWriter.MAX_BLOCK_BYTES + 1, Integer.MAX_VALUE})
    void wrongLengthIsRejected(int length) {
        ByteBuffer.wrap(golden).order(ByteOrder.LITTLE_ENDIAN).putInt(length);
        assertCorrupt(golden);
    }

    private static void assertCorrupt(byte[] stored) {
        assertThatThrownBy(() -> SnapshotCompression.decompress(stored)).isInstanceOf(CorruptSnapshotException.class);
    }
}

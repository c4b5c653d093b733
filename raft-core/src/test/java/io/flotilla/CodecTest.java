package io.flotilla;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CodecTest {
    private static final Codec<byte[]> BYTES = Codec.of(Codec::writeBytes, Codec::readBytes);

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4_096, 4_097, 100_000})
    void arrayIsReadAsItWasWritten(int length) throws Exception {
        byte[] value = new byte[length];
        new SplittableRandom(length).nextBytes(value);

        assertThat(BYTES.decode(BYTES.encode(value))).isEqualTo(value);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 7, Integer.MAX_VALUE})
    void falseLengthIsRefusedWithoutItsAllocation(int length) {
        byte[] input = ByteBuffer.allocate(10).putInt(length).array();

        assertThatThrownBy(() -> BYTES.decode(input)).isInstanceOf(IOException.class);
    }
}

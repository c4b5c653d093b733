package io.flotilla.example.benchmark.jmh;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class BinaryFormTest {
    private static final byte[] BYTES = new BinaryForm("key".getBytes(UTF_8), "value".getBytes(UTF_8)).encode();

    @Test
    void keyAndValueRoundTrip() {
        BinaryForm back = BinaryForm.decode(BYTES);

        assertThat(new String(back.key(), UTF_8)).isEqualTo("key");
        assertThat(new String(back.value(), UTF_8)).isEqualTo("value");
        assertThat(HexFormat.of().formatHex(BYTES))
                .isEqualTo("1800000000000000" + "0300000000000000" + "6b6579" + "0500000000000000" + "76616c7565");
    }

    @Test
    void everyTruncationAndWrongLengthIsRefused() {
        for (int length = 0; length < BYTES.length; length++) {
            byte[] cut = Arrays.copyOf(BYTES, length);
            assertThatThrownBy(() -> BinaryForm.decode(cut)).isInstanceOf(IllegalArgumentException.class);
        }
        for (int lengthAt : new int[] {0, 8, 19}) {
            for (int change : new int[] {-1, 1, 127, 128}) {
                byte[] wrong = BYTES.clone();
                wrong[lengthAt] = (byte) (wrong[lengthAt] + change);
                assertThatThrownBy(() -> BinaryForm.decode(wrong)).isInstanceOf(IllegalArgumentException.class);
            }
        }
    }
}

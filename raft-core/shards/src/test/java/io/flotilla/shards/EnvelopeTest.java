package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Wire;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Properties of envelopes, on the seed {@code -Dproperty.seed}. */
class EnvelopeTest {
    private final Random random = new Random(Long.getLong("property.seed", 1));

    @Test
    void keyAndPayloadComeBackUnchanged() {
        for (int length = 1; length <= Shards.MAX_KEY_BYTES; length++) {
            byte[] key = bytes(length);
            byte[] payload = bytes(random.nextInt(100));
            Wire.Reader in = new Wire.Reader(Envelope.user(key, payload));
            assertThat(in.unsignedByte()).isEqualTo(Opcode.USER.code());
            assertThat(Envelope.readHeader(Opcode.USER, in).key()).isEqualTo(key);
            assertThat(in.rest()).isEqualTo(payload);
        }
    }

    @Test
    void randomEnvelopesAreAnsweredOrRejected() throws Exception {
        Set<Boolean> wellFormed = new HashSet<>();
        for (int i = 0; i < 5_000; i++) {
            byte[] bytes = bytes(1 + random.nextInt(80));
            bytes[0] = (byte) random.nextInt(40);
            wellFormed.add(Envelopes.check(bytes));
        }
        assertThat(wellFormed).hasSize(2);
    }

    /** Mostly zeros, so that lengths and numbers are often in range. */
    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) (random.nextInt(8) == 0 ? random.nextInt(1 << random.nextInt(9)) : 0);
        }
        return bytes;
    }
}

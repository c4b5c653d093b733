package io.flotilla.testkit;

import java.util.Arrays;

/**
 * Lets a fuzzer start from a valid encoding.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class Damage {
    private Damage() {}

    /** Returns {@code valid} XOR {@code mask}, as long as the longer of the two. An empty mask changes nothing. */
    public static byte[] apply(byte[] valid, byte[] mask) {
        byte[] bytes = Arrays.copyOf(valid, Math.max(valid.length, mask.length));
        for (int i = 0; i < mask.length; i++) {
            bytes[i] ^= mask[i];
        }
        return bytes;
    }
}

package io.flotilla.example.kv.store;

import java.util.Arrays;

/** Selects the keys that start with {@code prefix}, or if {@code exact}, only the key that equals it. */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record KeyFilter(byte[] prefix, boolean exact) {
    public static final KeyFilter ALL = new KeyFilter(new byte[0], false);

    public boolean matches(byte[] key) {
        int mismatch = Arrays.mismatch(key, prefix);
        return mismatch < 0 || (!exact && mismatch == prefix.length);
    }
}

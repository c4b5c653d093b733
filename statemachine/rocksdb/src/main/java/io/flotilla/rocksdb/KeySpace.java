package io.flotilla.rocksdb;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The stored keys of one state. Each of the application's keys follows a prefix. The prefixes in a database have one
 * length, so no key or range of one state reaches another state.
 */
class KeySpace {
    /** The first byte of every prefix. The store's own keys begin with 0. */
    static final byte FIRST_BYTE = 1;
    /** The state of a replica that has its own database. */
    static final KeySpace WHOLE = new KeySpace(new byte[] {FIRST_BYTE});

    private final byte[] prefix;

    KeySpace(byte[] prefix) {
        this.prefix = prefix;
    }

    /** The copy of a state with this number, in a shared database. */
    static KeySpace ofCopy(long copy) {
        return new KeySpace(ByteBuffer.allocate(1 + Long.BYTES)
                .put(FIRST_BYTE)
                .putLong(copy)
                .array());
    }

    byte[] stored(byte[] key) {
        byte[] stored = Arrays.copyOf(prefix, prefix.length + Objects.requireNonNull(key, "key").length);
        System.arraycopy(key, 0, stored, prefix.length, key.length);
        return stored;
    }

    /** The stored form of an exclusive upper bound, where null means none. */
    byte[] storedBound(byte @Nullable [] to) {
        return to == null ? Objects.requireNonNull(ReadView.prefixEnd(prefix)) : stored(to);
    }

    byte[] fromStored(byte[] stored) {
        return Arrays.copyOfRange(stored, prefix.length, stored.length);
    }
}

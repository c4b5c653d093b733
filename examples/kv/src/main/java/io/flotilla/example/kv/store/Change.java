package io.flotilla.example.kv.store;

import org.jspecify.annotations.Nullable;

/**
 * A put or deletion that took effect. The arrays must not be modified.
 *
 * @param value null if the key was deleted or has expired
 * @param revision the log index of the command or timer
 */
@SuppressWarnings("ArrayRecordComponent") // equal only if they share their arrays
public record Change(byte[] key, byte @Nullable [] value, long revision) {
    private static final int OVERHEAD_BYTES = 80;

    /** Estimates the memory that this change takes. It is more than its encoded size. */
    public int bytes() {
        return OVERHEAD_BYTES + key.length + (value == null ? 0 : value.length);
    }
}

package io.flotilla.example.kv.store;

import org.jspecify.annotations.Nullable;

/**
 * A put or deletion that took effect. The arrays must not be modified.
 *
 * @param value null if the key was deleted or has expired
 * @param index the log index of the command or timer
 * @param revision the same, unless the group was {@linkplain RaiseRevisions repaired or restored}
 */
@SuppressWarnings("ArrayRecordComponent") // equal only if they share their arrays
public record Change(byte[] key, byte @Nullable [] value, long index, long revision) {
    private static final int OVERHEAD_BYTES = 80;

    /** A change in a group that was never repaired. */
    public Change(byte[] key, byte @Nullable [] value, long index) {
        this(key, value, index, index);
    }

    /** Estimates the memory that this change takes. It is more than its encoded size. */
    public int bytes() {
        return OVERHEAD_BYTES + key.length + (value == null ? 0 : value.length);
    }
}

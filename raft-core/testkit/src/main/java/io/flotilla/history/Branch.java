package io.flotilla.history;

import org.jspecify.annotations.Nullable;

/**
 * A configuration: one possible outcome of ordering the steps so far.
 *
 * @param state of the key
 * @param boundary the event at which the latest SET was placed; 0 if none was
 * @param used by slot, the pending steps that are placed
 * @param free the steps that may count as placed or not, because this configuration merges several that differ in them
 * @param trace the steps that led here
 */
@SuppressWarnings("ArrayRecordComponent") // compared by Window
record Branch(
        int state,
        int boundary,
        long[] used,
        long[] free,
        @Nullable Trace trace) {
    boolean isUsed(int slot) {
        return (used[slot / Long.SIZE] & (1L << slot)) != 0;
    }

    /** Whether the step is placed or free. */
    boolean isDone(int slot) {
        return ((used[slot / Long.SIZE] | free[slot / Long.SIZE]) & (1L << slot)) != 0;
    }

    /** The placed steps, plus this slot. */
    long[] usedAnd(int slot) {
        return with(used, slot, true);
    }

    /** Returns a copy with the slot cleared, for when its step has returned. */
    Branch without(int slot) {
        return new Branch(state, boundary, with(used, slot, false), with(free, slot, false), trace);
    }

    private static long[] with(long[] bits, int slot, boolean set) {
        long bit = 1L << slot;
        if (((bits[slot / Long.SIZE] & bit) != 0) == set) {
            return bits;
        }
        long[] changed = bits.clone();
        changed[slot / Long.SIZE] ^= bit;
        return changed;
    }
}

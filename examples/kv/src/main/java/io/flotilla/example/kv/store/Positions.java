package io.flotilla.example.kv.store;

/**
 * A position is a log index, with the group's repair count in the high bits. A repair can reuse the indexes of lost
 * writes, so an index alone does not identify a state.
 */
public final class Positions {
    /** A restore continues the indexes at the revisions, so they need most bits. The count wraps around. */
    private static final int INDEX_BITS = 58;

    private Positions() {}

    public static long of(int repairCount, long index) {
        return (((long) repairCount << INDEX_BITS) & Long.MAX_VALUE) | index;
    }

    public static int repairCount(long position) {
        return (int) (position >>> INDEX_BITS);
    }

    public static long index(long position) {
        return position & ((1L << INDEX_BITS) - 1);
    }
}

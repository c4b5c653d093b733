package io.flotilla.raft;

/**
 * The flow-control window of one member: unacknowledged Replicate (AppendEntries) messages, oldest first. It grows on
 * demand.
 */
final class Inflights {
    private static final int INITIAL = 2;
    private static final long[] NO_INDEXES = {};
    private static final int[] NO_LENGTHS = {};

    private final int maxMessages;
    private final long maxBytes;
    /** Last index and length of each message, as a ring. */
    private long[] lastIndexes = NO_INDEXES;

    private int[] lengths = NO_LENGTHS;
    private int start;
    private int count;
    private long bytes;

    Inflights(int maxMessages, long maxBytes) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    boolean hasCapacity() {
        return count < maxMessages && bytes < maxBytes;
    }

    boolean isEmpty() {
        return count == 0;
    }

    int count() {
        return count;
    }

    long bytes() {
        return bytes;
    }

    /** Records that a message that ends at {@code lastIndex} was sent. */
    void add(long lastIndex, int length) {
        if (count == lengths.length) {
            grow();
        }
        int slot = (start + count) & (lengths.length - 1);
        lastIndexes[slot] = lastIndex;
        lengths[slot] = length;
        count++;
        bytes += length;
    }

    /** Removes the messages that are acknowledged up to {@code index}. */
    void freeTo(long index) {
        while (count > 0 && lastIndexes[start] <= index) {
            bytes -= lengths[start];
            start = (start + 1) & (lengths.length - 1);
            count--;
        }
    }

    void clear() {
        count = 0;
        bytes = 0;
    }

    /** Frees the ring if it is empty. */
    void shrink() {
        if (count == 0) {
            lastIndexes = NO_INDEXES;
            lengths = NO_LENGTHS;
            start = 0;
        }
    }

    private void grow() {
        long[] newIndexes = new long[Math.max(INITIAL, lengths.length * 2)];
        int[] newLengths = new int[newIndexes.length];
        for (int i = 0; i < count; i++) {
            int slot = (start + i) & (lengths.length - 1);
            newIndexes[i] = lastIndexes[slot];
            newLengths[i] = lengths[slot];
        }
        lastIndexes = newIndexes;
        lengths = newLengths;
        start = 0;
    }
}

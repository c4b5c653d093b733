package io.flotilla.replica;

import java.util.Arrays;

/**
 * Measures ranges of one replica's applied log. It keeps running totals at a few indexes (samples), and interpolates
 * between them. Owned by the step worker.
 */
public final class AppliedLog {
    /** The two resources that a log takes. */
    public enum Unit {
        /** Disk space. */
        BYTES,
        /** Entry blocks, each of which the log store indexes on the heap. */
        BLOCKS
    }

    /** An allowance for the log store's own record of a block. */
    static final int BLOCK_OVERHEAD_BYTES = 32;

    /** A sample is taken when the log since the last one would exceed this fraction of the whole. */
    private static final int SEGMENTS = 8;

    private static final int MAX_SAMPLES = 2 * SEGMENTS;

    /** Small, because the interpolation errors of thousands of short logs add up. */
    private static final int MIN_SEGMENT_BYTES = 1 << 10;

    private static final int INDEX = 0;
    private static final int BYTES = 1;
    private static final int BLOCKS = 2;
    private static final int FIELDS = 3;

    /**
     * At least two samples, ascending. The first is at the last compacted entry, and the last at the last applied
     * block.
     */
    private long[] samples = new long[2 * FIELDS];

    AppliedLog(long compactedIndex) {
        samples[INDEX] = compactedIndex;
        samples[FIELDS + INDEX] = compactedIndex;
    }

    /** Counts applied blocks that end at {@code lastIndex}. {@code bytes} is their stored length. */
    void add(long lastIndex, long bytes, long blocks) {
        int last = samples.length - FIELDS;
        long segmentBytes = samples[last + BYTES] - samples[last - FIELDS + BYTES];
        long limit = Math.max(MIN_SEGMENT_BYTES, (samples[last + BYTES] - samples[BYTES]) / SEGMENTS);
        if (segmentBytes > 0 && segmentBytes + bytes > limit) {
            addSample();
            last = samples.length - FIELDS;
        }
        samples[last + INDEX] = lastIndex;
        samples[last + BYTES] += bytes + blocks * BLOCK_OVERHEAD_BYTES;
        samples[last + BLOCKS] += blocks;
    }

    /** Duplicates the last sample. At the limit, it drops the sample whose neighbors are closest to each other. */
    private void addSample() {
        int length = samples.length;
        if (length < MAX_SAMPLES * FIELDS) {
            samples = Arrays.copyOf(samples, length + FIELDS);
            System.arraycopy(samples, length - FIELDS, samples, length, FIELDS);
            return;
        }
        int dropped = FIELDS;
        for (int at = FIELDS; at < length - FIELDS; at += FIELDS) {
            dropped = bytesAround(at) < bytesAround(dropped) ? at : dropped;
        }
        System.arraycopy(samples, dropped + FIELDS, samples, dropped, length - dropped - FIELDS);
    }

    private long bytesAround(int at) {
        return samples[at + FIELDS + BYTES] - samples[at - FIELDS + BYTES];
    }

    /** Drops the entries up to {@code compactedIndex}. */
    void compactTo(long compactedIndex) {
        long index = Math.min(compactedIndex, samples[samples.length - FIELDS + INDEX]);
        if (index <= samples[INDEX]) {
            return;
        }
        long bytes = totalAt(index, BYTES);
        long blocks = totalAt(index, BLOCKS);
        int first = 0;
        while (first + 2 * FIELDS < samples.length && samples[first + FIELDS + INDEX] <= index) {
            first += FIELDS;
        }
        samples = first == 0 ? samples : Arrays.copyOfRange(samples, first, samples.length);
        samples[INDEX] = index;
        samples[BYTES] = bytes;
        samples[BLOCKS] = blocks;
    }

    /** The size of the entries in {@code (after, last]}; 0 if that range is empty. */
    long size(long after, long last, Unit unit) {
        int field = unit == Unit.BYTES ? BYTES : BLOCKS;
        return last <= after ? 0 : totalAt(last, field) - totalAt(after, field);
    }

    private long totalAt(long index, int field) {
        if (index <= samples[INDEX]) {
            return samples[field];
        }
        for (int at = FIELDS; at < samples.length; at += FIELDS) {
            if (index < samples[at + INDEX]) {
                int before = at - FIELDS;
                double part =
                        (double) (index - samples[before + INDEX]) / (samples[at + INDEX] - samples[before + INDEX]);
                return samples[before + field] + (long) (part * (samples[at + field] - samples[before + field]));
            }
        }
        return samples[samples.length - FIELDS + field];
    }

    /** The highest index that is followed by {@code bytes} of log, which must be positive; 0 if the log is smaller. */
    long indexFollowedBy(long bytes) {
        long total = samples[samples.length - FIELDS + BYTES] - bytes;
        for (int at = samples.length - 2 * FIELDS; at >= 0; at -= FIELDS) {
            if (samples[at + BYTES] <= total) {
                double part =
                        (double) (total - samples[at + BYTES]) / (samples[at + FIELDS + BYTES] - samples[at + BYTES]);
                return samples[at + INDEX] + (long) (part * (samples[at + FIELDS + INDEX] - samples[at + INDEX]));
            }
        }
        return 0;
    }
}

package io.flotilla.rsm;

import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.model.ReplicaKey;
import java.util.Arrays;

/**
 * The log indexes of the session commands that did not run, because they were duplicates or had expired. The entries
 * themselves do not show that. Thread safe: the apply thread adds indexes, and subscriptions look them up.
 */
public final class SkippedEntries {
    /** Limits the memory and the stored record to 512 KiB. Beyond this, the oldest ranges are dropped. */
    static final int MAX_RANGES = 32_768;

    /** What happened to an applied session command. */
    public enum Status {
        EXECUTED,
        SKIPPED,
        /** The entry is before {@link SkippedEntries#firstKnownIndex}. */
        UNKNOWN
    }

    /** Ascending pairs of a first and a last index, both inclusive. */
    private long[] ranges = {};
    /** The number of array elements in use: two per range. */
    private int length;

    private long firstKnownIndex;

    public SkippedEntries(long firstKnownIndex) {
        this.firstKnownIndex = firstKnownIndex;
    }

    /** The index from which all skipped entries are known. */
    public synchronized long firstKnownIndex() {
        return firstKnownIndex;
    }

    /** Looks up a session command that has been applied. */
    public synchronized Status statusOf(long index) {
        if (index < firstKnownIndex) {
            return Status.UNKNOWN;
        }
        int position = Arrays.binarySearch(ranges, 0, length, index);
        // An odd insertion point is between the first and the last index of a range.
        return position >= 0 || (-position - 1) % 2 == 1 ? Status.SKIPPED : Status.EXECUTED;
    }

    /** Adds the indexes from {@code first} to {@code last}, which must be above all earlier ones. */
    synchronized void add(long first, long last) {
        if (length > 0 && ranges[length - 1] == first - 1) {
            ranges[length - 1] = last;
            return;
        }
        if (length == 2 * MAX_RANGES) {
            discardBefore(ranges[length / 8]);
        }
        if (length == ranges.length) {
            ranges = Arrays.copyOf(ranges, Math.min(2 * MAX_RANGES, 2 * length + 2));
        }
        ranges[length++] = first;
        ranges[length++] = last;
    }

    /** Drops the ranges that end before {@code index}. */
    public synchronized void discardBefore(long index) {
        int dropped = 0;
        while (dropped < length && ranges[dropped + 1] < index) {
            dropped += 2;
        }
        ranges = Arrays.copyOfRange(ranges, dropped, length);
        length = ranges.length;
        firstKnownIndex = Math.max(firstKnownIndex, index);
    }

    /** Returns the record to store for a replica that has applied {@code appliedIndex}. */
    public synchronized RetainedLogRecord toRecord(ReplicaKey key, long groupUid, long appliedIndex, long[] segments) {
        return new RetainedLogRecord(
                key.replicaId(), groupUid, firstKnownIndex, appliedIndex, Arrays.copyOf(ranges, length), segments);
    }

    /**
     * Adds the stored ranges before {@link #firstKnownIndex}. Ignores a record that would leave a gap, as after a
     * snapshot install or a run of an older release.
     */
    public synchronized void restore(RetainedLogRecord record) {
        long lastUnknown = firstKnownIndex - 1;
        if (record.appliedIndex() < lastUnknown || record.skippedFrom() > lastUnknown) {
            return;
        }
        long[] replayed = Arrays.copyOf(ranges, length);
        length = 0;
        firstKnownIndex = record.skippedFrom();
        addUpTo(record.skipped(), lastUnknown);
        addUpTo(replayed, Long.MAX_VALUE);
    }

    private void addUpTo(long[] pairs, long lastIndex) {
        for (int i = 0; i < pairs.length && pairs[i] <= lastIndex; i += 2) {
            add(pairs[i], Math.min(pairs[i + 1], lastIndex));
        }
    }
}

package io.flotilla.codec;

import io.flotilla.ProposalResult;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The results of commands at consecutive indexes of one term. Not thread safe while it grows. */
public final class RunResults {
    private final long firstIndex;
    private final long term;
    private final long[] values;
    /** Null while no result has data. */
    private byte @Nullable [] @Nullable [] data;

    private int count;

    public RunResults(long firstIndex, long term, int capacity) {
        this.firstIndex = firstIndex;
        this.term = term;
        this.values = new long[capacity];
    }

    /** Adds the result of the next index, and retains its data. */
    public void add(long value, byte @Nullable [] bytes) {
        if (bytes != null) {
            byte @Nullable [][] all = data != null ? data : new byte @Nullable [values.length][];
            all[count] = bytes;
            data = all;
        }
        values[count++] = value;
    }

    public long firstIndex() {
        return firstIndex;
    }

    public long term() {
        return term;
    }

    public int count() {
        return count;
    }

    public long value(int i) {
        return values[i];
    }

    public byte @Nullable [] data(int i) {
        return data == null ? null : data[i];
    }

    /** The total length of the results' data. */
    public long dataBytes() {
        return data == null
                ? 0
                : Arrays.stream(data)
                        .mapToLong(each -> each == null ? 0 : each.length)
                        .sum();
    }

    public ProposalResult get(int i) {
        return new ProposalResult(firstIndex + i, term, values[i], data(i));
    }

    /** Returns the results {@code [from, to)}. */
    public RunResults slice(int from, int to) {
        if (to - from == count) {
            return this;
        }
        RunResults slice = new RunResults(firstIndex + from, term, to - from);
        for (int i = from; i < to; i++) {
            slice.add(values[i], data(i));
        }
        return slice;
    }
}

package io.flotilla.model;

import java.util.Arrays;

/**
 * The term of every log index, run-length encoded. Terms never decrease along a log, so there is one run per leader.
 * Covers {@code [firstIndex - 1, lastIndex]}: the term before the first entry (0 before index 1) is kept because
 * AppendEntries (Replicate) may refer to it. Not thread safe.
 */
public final class TermRuns {
    private static final long[] NONE = {};
    private static final int STRIDE = 2;

    /** The first run: the index before the first entry, and its term. Most logs have no other run. */
    private long start;

    private long startTerm;

    /** The runs after the first, as pairs of first index and term. */
    private long[] runs = NONE;

    /** The number of runs after the first. */
    private int count;

    private long lastIndex;
    private long lastTerm;
    /** The first index of the last run; 0 if there is only one run. */
    private long lastRunStart;

    /** Creates an empty log that starts after entry {@code (index, term)}; {@code (0, 0)} for a new log. */
    public TermRuns(long index, long term) {
        start = index;
        startTerm = term;
        lastIndex = index;
        lastTerm = term;
    }

    /** Returns an independent copy. */
    public TermRuns copy() {
        TermRuns copy = new TermRuns(start, startTerm);
        copy.runs = runs.length == 0 ? NONE : runs.clone();
        copy.count = count;
        copy.lastIndex = lastIndex;
        copy.lastTerm = lastTerm;
        copy.lastRunStart = lastRunStart;
        return copy;
    }

    /** Index of the first entry; {@code lastIndex() + 1} when the log is empty. */
    public long firstIndex() {
        return start + 1;
    }

    /** Index of the last entry. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Term of the last entry. */
    public long lastTerm() {
        return lastTerm;
    }

    /** Term at {@code index}, or -1 when the index is outside {@code [firstIndex - 1, lastIndex]}. */
    public long termAt(long index) {
        if (index < start || index > lastIndex) {
            return -1;
        }
        // Every write asks for the last run and for the start, so these cases avoid the array.
        return index >= lastRunStart ? lastTerm : index == start ? startTerm : term(runOf(index));
    }

    /**
     * The largest index at or below {@code index} whose term is at most {@code term}; never below
     * {@code firstIndex - 1}.
     */
    public long lastIndexWithTermAtMost(long index, long term) {
        long position = Math.min(index, lastIndex);
        int run = runOf(Math.max(position, start));
        while (run > 0 && term(run) > term) {
            position = start(run) - 1;
            run--;
        }
        return term(run) > term ? start : Math.max(position, start);
    }

    /** Replaces everything from {@code firstIndex} on by entries {@code [firstIndex, lastIndex]} of {@code term}. */
    public void append(long firstIndex, long newLastIndex, long term) {
        if (firstIndex <= start || firstIndex > lastIndex + 1 || newLastIndex < firstIndex) {
            throw new IllegalArgumentException("[" + firstIndex + ".." + newLastIndex + "] does not follow log ["
                    + firstIndex() + ".." + lastIndex + "]");
        }
        truncateFrom(firstIndex);
        if (term < lastTerm) {
            throw new IllegalArgumentException(
                    "term " + term + " at index " + firstIndex + " is below the term before it, " + lastTerm);
        }
        if (term != lastTerm) {
            addRun(firstIndex, term);
        }
        lastIndex = newLastIndex;
    }

    /** Discards entries up to and including {@code index}, but keeps the term at {@code index}. */
    public void compactTo(long index) {
        if (index <= start) {
            return;
        }
        if (index > lastIndex) {
            throw new IllegalArgumentException("cannot compact to " + index + " beyond " + lastIndex);
        }
        int run = runOf(index);
        if (run > 0) {
            startTerm = term(run);
            System.arraycopy(runs, run * STRIDE, runs, 0, (count - run) * STRIDE);
            count -= run;
            lastRunStart = count == 0 ? 0 : lastRunStart;
        }
        start = index;
    }

    private void truncateFrom(long index) {
        while (lastRunStart >= index) {
            count--;
            lastRunStart = count == 0 ? 0 : start(count);
            lastTerm = term(count);
        }
        lastIndex = Math.min(lastIndex, index - 1);
    }

    private void addRun(long first, long term) {
        if (count * STRIDE == runs.length) {
            runs = Arrays.copyOf(runs, Math.max(STRIDE, runs.length * 2));
        }
        runs[count * STRIDE] = first;
        runs[count * STRIDE + 1] = term;
        count++;
        lastRunStart = first;
        lastTerm = term;
    }

    /** The first index of run {@code i}, for {@code i} in {@code [0, count]}. Run 0 begins at {@link #start}. */
    private long start(int i) {
        return i == 0 ? start : runs[(i - 1) * STRIDE];
    }

    private long term(int i) {
        return i == 0 ? startTerm : runs[(i - 1) * STRIDE + 1];
    }

    private int runOf(long index) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (start(middle) <= index) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}

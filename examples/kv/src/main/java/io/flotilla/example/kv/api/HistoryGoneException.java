package io.flotilla.example.kv.api;

/** A watch cannot continue without a gap. HTTP reports it as 410. */
public final class HistoryGoneException extends RuntimeException {
    public HistoryGoneException(long group, long index) {
        super("no reachable node has the history of group " + group + " after revision " + index
                + "; scan again, and watch from the cursor of that scan");
    }
}

package io.flotilla.example.kv.api;

/** A watch cannot continue without a gap. HTTP reports it as 410. */
public final class HistoryGoneException extends RuntimeException {
    public HistoryGoneException(long group, long index) {
        this("no reachable node has the history of group " + group + " after revision " + index);
    }

    private HistoryGoneException(String reason) {
        super(reason + "; scan again, and watch from the cursor of that scan");
    }

    public static HistoryGoneException afterRepair(long group) {
        return new HistoryGoneException("group " + group + " was repaired, and may have lost writes");
    }

    /** A restore creates a new cluster, so it cannot be told from a cursor of an unrelated one. */
    public static HistoryGoneException ofAnotherCluster() {
        return new HistoryGoneException("the cursor belongs to another cluster, or to this one before a restore");
    }
}

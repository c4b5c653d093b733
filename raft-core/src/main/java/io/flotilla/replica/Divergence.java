package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.model.ReplicaKey;

/**
 * Whether the last consistency check has found that a replica differs from a majority of its group. Such a replica
 * answers no read, avoids leading, and is the last choice for a snapshot. It still votes and applies.
 *
 * <p>The mark is not damage, for which placement would replace the replica: during a fix, the minority may be the
 * corrected build. The log store keeps it until a check, a repair or the deletion of the replica clears it. Thread
 * safe.
 */
public final class Divergence {
    /** The log index of the last check. */
    private long index;

    private volatile boolean found;

    public boolean isFound() {
        return found;
    }

    /** Takes the result of a check at that index, unless a later check has ended. Returns whether the mark changed. */
    public synchronized boolean onChecked(long checkedIndex, boolean differs) {
        if (checkedIndex < index) {
            return false;
        }
        boolean changes = found != differs;
        index = checkedIndex;
        found = differs;
        return changes;
    }

    /** The problem and its remedy, for the host's health and for a refused read. */
    public static String describe(ReplicaKey key) {
        return key + " differs from a majority of its group, so it answers no reads; correct its state machine or its"
                + " settings, and rebuild it. If the majority is wrong, correct those replicas, and check again";
    }

    /** The error for a read of that replica. */
    public static FlotillaException refusal(ReplicaKey key) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, describe(key), null);
    }
}

package io.flotilla;

import io.flotilla.model.Membership;
import io.flotilla.raft.Repair;
import org.jspecify.annotations.Nullable;

/**
 * A preview of {@link StoppedHost#repair}, which makes the local replica the only member of a group that has lost its
 * quorum.
 *
 * @param groupId the group id
 * @param replicaId the local replica's id
 * @param lastIndex the index of its last log entry; 0 if the log is empty
 * @param lastTerm the term of that entry
 * @param commitIndex the highest index it knew to be committed. Later entries may or may not have been acknowledged;
 *     all are kept
 * @param before the membership known to this replica
 * @param after the membership after the repair
 * @param obstacle the reason why the group cannot be repaired on this host; null if it can
 */
public record RepairPlan(
        long groupId,
        long replicaId,
        long lastIndex,
        long lastTerm,
        long commitIndex,
        Membership before,
        Membership after,
        @Nullable String obstacle) {
    /**
     * Returns whether this log is more up to date than one that ends at {@code index} in {@code term}. The surviving
     * host with the most up-to-date log has every write that any survivor acknowledged. Repair the group on that host
     * only.
     */
    public boolean isNewerThan(long term, long index) {
        return lastTerm != term ? lastTerm > term : lastIndex > index;
    }

    /**
     * Identifies the last repair or restore in this log; 0 for none. Replicas with different values cannot form a
     * quorum together.
     */
    public long history() {
        return Repair.historyOf(lastTerm);
    }

    /** Returns a one-line summary for operators. */
    @Override
    public String toString() {
        String log = "group " + groupId + ": last entry has term " + lastTerm + " and index " + lastIndex
                + "; current members " + before.all().values();
        return obstacle != null
                ? log + "; cannot be repaired: " + obstacle
                : log + ", after repair " + after.all().values()
                        + "; the repair loses entries that only other members have, after index " + lastIndex;
    }
}

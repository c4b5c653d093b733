package io.flotilla;

import io.flotilla.raft.Repair;

/**
 * The leader of a group as known to one replica. May be stale.
 *
 * @param groupId the group id
 * @param replicaId the leader's replica id; 0 if unknown
 * @param hostId the leader's host id; empty if unknown
 * @param term the local replica's current term
 */
public record LeaderInfo(long groupId, long replicaId, String hostId, long term) {
    /** True if a leader is known. */
    public boolean isKnown() {
        return replicaId != 0;
    }

    /**
     * How often the group was repaired after a quorum loss, as of {@link #term}. A repair can reuse the log indexes of
     * lost writes, so two indexes are comparable only if they were read with the same count. A new member reports 0
     * until it hears from a leader; it has applied nothing by then. A group that was imported from a snapshot starts
     * with the count of that snapshot, plus one if it was restored under the same id.
     */
    public int repairCount() {
        return Repair.count(term);
    }
}

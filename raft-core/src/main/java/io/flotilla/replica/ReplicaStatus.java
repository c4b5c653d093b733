package io.flotilla.replica;

import io.flotilla.LeaderInfo;
import io.flotilla.model.Membership;
import java.util.List;

/**
 * The part of a replica's state that changes rarely, as one immutable value. {@link ReplicaHandle} holds the current
 * one.
 *
 * @param membership the latest membership in this replica's log
 * @param membershipIndex the log index of that membership
 * @param leader the leader, as far as this replica knows
 * @param role in lower case; see {@link io.flotilla.GroupInfo} for the values
 * @param text why the replica makes no progress; "ok" otherwise
 * @param isRoutine whether the text describes only the work in progress of a healthy group
 */
public record ReplicaStatus(
        Membership membership, long membershipIndex, LeaderInfo leader, String role, String text, boolean isRoutine) {
    static final String FAILED = "failed";
    static final String QUARANTINED = "quarantined";
    static final String REMOVED = "removed";

    private static final List<String> INACTIVE_ROLES = List.of("waiting", "installing", FAILED, QUARANTINED, REMOVED);

    public ReplicaStatus {
        isRoutine |= text.equals("ok");
    }

    /** Whether the replica is active and knows a leader. */
    public boolean isReady() {
        return leader.isKnown() && isActive();
    }

    /** Whether the replica has started, has a usable state machine and is not disabled. */
    public boolean isActive() {
        return !INACTIVE_ROLES.contains(role);
    }

    /** Whether the replica is disabled by its own failure or that of its host. */
    public boolean hasFailed() {
        return role.equals(FAILED) || role.equals(QUARANTINED);
    }

    public boolean isQuarantined() {
        return role.equals(QUARANTINED);
    }

    public boolean isRemoved() {
        return role.equals(REMOVED);
    }

    ReplicaStatus withMembership(Membership inForce, long index) {
        return new ReplicaStatus(inForce, index, leader, role, text, isRoutine);
    }

    ReplicaStatus withLeader(LeaderInfo newLeader) {
        return new ReplicaStatus(membership, membershipIndex, newLeader, role, text, isRoutine);
    }

    ReplicaStatus withRole(String newRole, String newText, boolean routine) {
        return new ReplicaStatus(membership, membershipIndex, leader, newRole, newText, routine);
    }
}

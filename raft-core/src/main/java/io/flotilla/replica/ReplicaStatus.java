package io.flotilla.replica;

import io.flotilla.LeaderInfo;
import io.flotilla.model.Membership;
import java.util.List;

/**
 * How a replica stands, for other threads: what changes now and then, as one value. {@link ReplicaHandle} holds the present one, and what each turn of a
 * busy group changes.
 *
 * @param membership of the group, as this replica knows it
 * @param membershipIndex log index of the entry that made it
 * @param leader who leads, as this replica knows it
 * @param role in lower case; what else it can be is said in {@link io.flotilla.GroupInfo}
 * @param text why it is not moving; "ok" when it is
 */
public record ReplicaStatus(Membership membership, long membershipIndex, LeaderInfo leader, String role, String text) {
    static final String FAILED = "failed";
    static final String QUARANTINED = "quarantined";
    static final String REMOVED = "removed";

    /** Roles in which it answers nobody. */
    private static final List<String> INACTIVE_ROLES = List.of("waiting", "installing", FAILED, QUARANTINED, REMOVED);

    /** True if it can serve: it takes part and knows a leader. */
    public boolean isReady() {
        return leader.isKnown() && isActive();
    }

    /** Whether the replica has started, has a usable state machine and is not disabled. */
    public boolean isActive() {
        return !INACTIVE_ROLES.contains(role);
    }

    /** True if it takes no part for a fault of its own or of its host. */
    public boolean hasFailed() {
        return role.equals(FAILED) || role.equals(QUARANTINED);
    }

    /** True if its group has removed it. */
    public boolean isRemoved() {
        return role.equals(REMOVED);
    }

    ReplicaStatus withMembership(Membership inForce, long index) {
        return new ReplicaStatus(inForce, index, leader, role, text);
    }

    ReplicaStatus withLeader(LeaderInfo nowLeads) {
        return new ReplicaStatus(membership, membershipIndex, nowLeads, role, text);
    }

    ReplicaStatus withRole(String nowRole, String nowWords) {
        return new ReplicaStatus(membership, membershipIndex, leader, nowRole, nowWords);
    }
}

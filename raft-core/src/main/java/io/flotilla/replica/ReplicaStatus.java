package io.flotilla.replica;

import io.flotilla.LeaderInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.model.Membership;
import java.util.List;

/**
 * The part of a replica's state that changes rarely, as one immutable value. {@link ReplicaHandle} holds the current
 * one.
 *
 * @param membership the latest membership in this replica's log
 * @param membershipIndex the log index of that membership
 * @param leader the leader, as far as this replica knows
 * @param role the role in the protocol while the replica is {@code RUNNING}; otherwise the public name of the phase
 * @param symptoms why the replica makes no progress; empty if it does
 * @param isRoutine whether the symptoms are only the work in progress of a healthy group
 */
public record ReplicaStatus(
        Membership membership,
        long membershipIndex,
        LeaderInfo leader,
        ReplicaPhase phase,
        ReplicaRole role,
        List<Symptom> symptoms,
        boolean isRoutine) {

    /** The symptoms as a text; "ok" if there are none. */
    public String text() {
        return Symptom.textOf(symptoms);
    }

    /** Whether the replica is active and knows a leader. */
    public boolean isReady() {
        return leader.isKnown() && isActive();
    }

    /** Whether the replica has started, has a usable state machine and is not disabled. */
    public boolean isActive() {
        return phase == ReplicaPhase.RUNNING;
    }

    /** Whether the replica is disabled by its own failure or that of its host. */
    public boolean hasFailed() {
        return phase == ReplicaPhase.FAILED || phase == ReplicaPhase.QUARANTINED;
    }

    public boolean isQuarantined() {
        return phase == ReplicaPhase.QUARANTINED;
    }

    public boolean isRemoved() {
        return phase == ReplicaPhase.REMOVED;
    }

    ReplicaStatus withMembership(Membership inForce, long index) {
        return new ReplicaStatus(inForce, index, leader, phase, role, symptoms, isRoutine);
    }

    ReplicaStatus withLeader(LeaderInfo newLeader) {
        return new ReplicaStatus(membership, membershipIndex, newLeader, phase, role, symptoms, isRoutine);
    }
}

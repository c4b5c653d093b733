package io.flotilla.engine.worker;

import io.flotilla.model.Membership;
import org.jspecify.annotations.Nullable;

/**
 * Signals that this host was added to a group: a leader sent a message to a replica that does not exist here yet.
 *
 * @param replicaId the id that the group assigned to the local replica
 * @param leaderId the sender's replica id
 * @param leaderHost the sender's host
 * @param leaderStore the store incarnation in that host's latest handshake
 * @param witness whether the new replica is a witness
 * @param initialMembers the initial membership if the replica is one of its members; then the sender need not lead
 */
public record Invitation(
        long groupId,
        long groupUid,
        long replicaId,
        long leaderId,
        String leaderHost,
        long leaderStore,
        boolean witness,
        @Nullable Membership initialMembers) {
    /** Creates the invitation of a replica that a membership change has added. */
    public Invitation(
            long groupId,
            long groupUid,
            long replicaId,
            long leaderId,
            String leaderHost,
            long leaderStore,
            boolean witness) {
        this(groupId, groupUid, replicaId, leaderId, leaderHost, leaderStore, witness, null);
    }
}

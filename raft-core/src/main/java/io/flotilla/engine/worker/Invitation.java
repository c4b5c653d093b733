package io.flotilla.engine.worker;

/**
 * Signals that this host was added to a group: a leader sent a message to a replica that does not exist here yet.
 *
 * @param replicaId the id that the group assigned to the local replica
 * @param leaderId the sender's replica id
 * @param leaderHost the sender's host
 * @param leaderStore the store incarnation in that host's latest handshake
 * @param witness whether the new replica is a witness
 */
public record Invitation(
        long groupId,
        long groupUid,
        long replicaId,
        long leaderId,
        String leaderHost,
        long leaderStore,
        boolean witness) {}

package io.flotilla.engine.worker;

/**
 * A group speaks to a replica that this host does not have yet: the host was made a member.
 *
 * @param replicaId the id that the group gave to the replica here
 * @param leaderId who speaks
 * @param leaderHost its host
 * @param leaderStore the log store with which that host was met last
 */
public record Invitation(
        long groupId, long groupUid, long replicaId, long leaderId, String leaderHost, long leaderStore) {}

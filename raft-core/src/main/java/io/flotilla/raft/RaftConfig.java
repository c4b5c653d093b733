package io.flotilla.raft;

import io.flotilla.model.ReplicaKey;

/**
 * The fixed protocol settings of one replica.
 *
 * @param key the replica
 * @param groupUid identity of the group's incarnation
 * @param electionTimeoutNs the minimum election timeout; the actual one is random in [1, 2) times this
 * @param preVote whether to run a pre-vote before an election (thesis §9.6)
 * @param checkQuorum whether a leader steps down when no quorum responds for an election timeout (thesis §6.2)
 * @param maxInflightBytes limit on unacknowledged Replicate (AppendEntries) bytes per member
 * @param maxInflightMessages limit on unacknowledged Replicate messages per member
 * @param maxMessageBytes limit on the blocks in one Replicate message; a larger block is sent alone
 * @param cachedBytes limit on the applied, durable blocks kept in memory for followers that lag slightly
 * @param mayCampaign false for a replica that votes and stores entries, but never starts an election
 */
public record RaftConfig(
        ReplicaKey key,
        long groupUid,
        long electionTimeoutNs,
        boolean preVote,
        boolean checkQuorum,
        int maxInflightBytes,
        int maxInflightMessages,
        int maxMessageBytes,
        int cachedBytes,
        boolean mayCampaign) {
    private static final long WAITING_PER_CACHED = 16;
    private static final long MIN_WAITING_BYTES = 4096;

    /** Creates the settings for a replica that may lead. */
    public RaftConfig(
            ReplicaKey key,
            long groupUid,
            long electionTimeoutNs,
            boolean preVote,
            boolean checkQuorum,
            int maxInflightBytes,
            int maxInflightMessages,
            int maxMessageBytes,
            int cachedBytes) {
        this(
                key,
                groupUid,
                electionTimeoutNs,
                preVote,
                checkQuorum,
                maxInflightBytes,
                maxInflightMessages,
                maxMessageBytes,
                cachedBytes,
                true);
    }

    /**
     * The byte limit on unapplied blocks in memory. A state machine that lags further reads the rest from the store.
     */
    long maxUnappliedBytes() {
        return Math.max(MIN_WAITING_BYTES, WAITING_PER_CACHED * cachedBytes);
    }
}

package io.flotilla.raft;

import io.flotilla.raft.Quorum.Vote;
import io.flotilla.raft.Quorum.VoteResult;
import java.util.Arrays;

/**
 * The votes of one election. Only a member's first response counts. Non-members do not count, even the candidate
 * itself.
 */
final class Tally {
    private final IndexedMembership replicas;
    private final Vote[] votes;

    Tally(IndexedMembership replicas) {
        this.replicas = replicas;
        votes = new Vote[replicas.size()];
        Arrays.fill(votes, Vote.UNKNOWN);
    }

    /** Counts a response, and returns the result so far. */
    VoteResult count(long from, boolean granted) {
        int position = replicas.positionOf(from);
        if (position >= 0 && votes[position] == Vote.UNKNOWN) {
            votes[position] = granted ? Vote.GRANTED : Vote.REFUSED;
        }
        return Quorum.voteResult(votes, replicas.incoming(), replicas.outgoing());
    }

    /** The ids of the voters that have not responded, separated by commas. */
    String missingVoters() {
        StringBuilder silent = new StringBuilder();
        for (int i = 0; i < votes.length; i++) {
            if (votes[i] == Vote.UNKNOWN && replicas.isVoter(i)) {
                silent.append(silent.isEmpty() ? "" : ", ").append(replicas.idAt(i));
                String host = replicas.membership().all().getOrDefault(replicas.idAt(i), "");
                silent.append(host.isEmpty() ? "" : " on " + host);
            }
        }
        return silent.toString();
    }
}

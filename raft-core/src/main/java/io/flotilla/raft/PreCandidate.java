package io.flotilla.raft;

import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.raft.Quorum.VoteResult;

/**
 * Runs a pre-vote, to learn whether it could win before it increments the term (thesis §9.6). Its own pre-vote counts
 * at once, because nothing has to be persisted.
 */
final class PreCandidate extends Contender {
    private boolean withdrawn;

    PreCandidate(Raft raft) {
        super(raft);
    }

    @Override
    RoleKind kind() {
        return RoleKind.PRE_CANDIDATE;
    }

    @Override
    void requestVotes() {
        Raft raft = raft();
        raft.election().sendPreVoteToVoters();
        onVoteResult(tally().count(raft.selfId(), true));
    }

    /**
     * Abandons this pre-vote in favour of a peer with a lower id. Two pre-candidates that grant each other's requests
     * would both become candidates, and split the vote.
     *
     * <p>Safety: this is the same as losing the grants. Liveness: no request is refused, and the next timeout starts a
     * new pre-vote.
     */
    void withdraw() {
        withdrawn = true;
    }

    @Override
    void onPreVoteResponse(PreVoteResponse message) {
        if (message.granted() && message.term() != raft().term() + 1) {
            raft().ignore(message, "pre-vote is for another term");
            return;
        }
        onVoteResult(tally().count(message.from(), message.granted()));
    }

    private void onVoteResult(VoteResult result) {
        switch (result) {
            case WON -> {
                if (!withdrawn) {
                    raft().becomeCandidate(false).requestVotes();
                }
            }
            case LOST -> raft().becomeFollower(raft().term(), 0);
            case PENDING -> {}
        }
    }
}

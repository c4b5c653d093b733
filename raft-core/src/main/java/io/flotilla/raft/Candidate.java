package io.flotilla.raft;

import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.raft.Quorum.VoteResult;

/** Runs an election (thesis §3.4). Its own vote counts only once it is durable, like any other. */
final class Candidate extends Contender {
    private final boolean forTransfer;
    private boolean ownVoteCounted;

    Candidate(Raft raft, boolean forTransfer) {
        super(raft);
        this.forTransfer = forTransfer;
    }

    @Override
    RoleKind kind() {
        return RoleKind.CANDIDATE;
    }

    @Override
    void requestVotes() {
        Raft raft = raft();
        IndexedMembership replicas = raft.replicas();
        for (int i = 0; i < replicas.size(); i++) {
            if (i != replicas.self() && replicas.isVoter(i)) {
                raft.outbox()
                        .sendAfterPersist(new RequestVote(
                                raft.groupId(),
                                raft.groupUid(),
                                raft.selfId(),
                                replicas.idAt(i),
                                raft.term(),
                                raft.log().lastIndex(),
                                raft.log().lastTerm(),
                                forTransfer));
            }
        }
    }

    @Override
    void onDurable() {
        if (!ownVoteCounted && raft().isVoteDurable()) {
            ownVoteCounted = true;
            onVoteResult(tally().count(raft().selfId(), true));
        }
    }

    @Override
    void onVoteResponse(VoteResponse message) {
        onVoteResult(tally().count(message.from(), message.granted()));
    }

    private void onVoteResult(VoteResult result) {
        switch (result) {
            case WON -> raft().becomeLeader();
            case LOST -> raft().becomeFollower(raft().term(), 0);
            case PENDING -> {}
        }
    }
}

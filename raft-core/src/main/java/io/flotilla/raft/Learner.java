package io.flotilla.raft;

/**
 * A non-voting member. It receives the log, counts in no quorum and never campaigns (thesis §4.2.1). After an election
 * timeout it sends PreVotes, only to find out whether it was removed.
 *
 * <p>A learner may lack the entry that promoted it. It therefore grants votes, because a group of two may have no
 * other voter.
 */
final class Learner extends Follower {
    Learner(Raft raft) {
        super(raft);
    }

    @Override
    RoleKind kind() {
        return RoleKind.LEARNER;
    }
}

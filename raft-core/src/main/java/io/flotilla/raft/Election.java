package io.flotilla.raft;

import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;

/** Starts elections and answers vote requests. This logic is the same in every role. */
final class Election {
    private final Raft raft;

    Election(Raft raft) {
        this.raft = raft;
    }

    /**
     * Starts an election, with a pre-vote if that is configured.
     *
     * @param forTransfer whether this is a leadership transfer, which skips the pre-vote and overrides the voters'
     *     leader stickiness (thesis §3.10)
     */
    void campaign(boolean forTransfer) {
        if (raft.role().kind() == RoleKind.LEADER || !raft.canCampaign()) {
            raft.ignore("campaign", "already the leader, or not eligible to lead");
        } else if (!forTransfer && isBoundByLease()) {
            raft.timer().restart(raft.nowNs());
        } else if (raft.config().preVote() && !forTransfer) {
            raft.becomePreCandidate().requestVotes();
        } else {
            raft.becomeCandidate(forTransfer).requestVotes();
        }
    }

    /**
     * Sends a PreVote to the other members, which changes no state. A replica that may not lead does this after an
     * election timeout: it may have been removed while it was down, and a member that knows of the removal replies with
     * a removal notice. A learner whose id is not known to be committed is skipped, because the id could be reassigned.
     */
    void sendPreVote() {
        raft.timer().restart(raft.nowNs());
        IndexedMembership replicas = raft.replicas();
        long maxCommittedId = raft.log()
                .memberships()
                .committed(raft.log().commit())
                .membership()
                .highestReplicaId();
        for (int i = 0; i < replicas.size(); i++) {
            if (i != replicas.self() && (replicas.isVoter(i) || replicas.idAt(i) <= maxCommittedId)) {
                sendPreVote(replicas.idAt(i), raft.log().lastIndex(), raft.log().lastTerm());
            }
        }
    }

    /**
     * Sends a pre-vote that claims an empty log. It wakes a leader, but no voter grants it or withdraws for it. A
     * candidate must not ask, because its pre-vote would name a later term than its vote requests.
     */
    void askForLeader() {
        if (raft.leaderId() == 0 && raft.role().kind() != RoleKind.CANDIDATE && raft.hasNextTerm()) {
            sendPreVoteToVoters(0, 0);
        }
    }

    void sendPreVoteToVoters() {
        sendPreVoteToVoters(raft.log().lastIndex(), raft.log().lastTerm());
    }

    private void sendPreVoteToVoters(long lastIndex, long lastTerm) {
        IndexedMembership replicas = raft.replicas();
        for (int i = 0; i < replicas.size(); i++) {
            if (i != replicas.self() && replicas.isVoter(i)) {
                sendPreVote(replicas.idAt(i), lastIndex, lastTerm);
            }
        }
    }

    private void sendPreVote(long member, long lastIndex, long lastTerm) {
        raft.outbox()
                .send(new PreVote(
                        raft.groupId(), raft.groupUid(), raft.selfId(), member, raft.term() + 1, lastIndex, lastTerm));
    }

    /** Answers a pre-vote request without changing the term or the vote (thesis §9.6). */
    void onPreVote(PreVote message) {
        if (message.from() == raft.leaderId() && message.term() > raft.term()) {
            onLeaderSteppedDown();
        }
        if (isBoundByLease() || (message.term() > raft.term() && raft.hasRecentLeader())) {
            raft.ignore(message, "heard from a leader recently");
            return;
        }
        boolean granted = isEligible(message);
        if (!granted && message.isQuestion()) {
            return; // the sender could count the refusal in its next election
        }
        raft.outbox()
                .sendAfterPersist(new PreVoteResponse(
                        raft.groupId(),
                        raft.groupUid(),
                        raft.selfId(),
                        message.from(),
                        granted ? message.term() : raft.term(),
                        granted));
        // Witnesses and learners send pre-votes too, but never become candidates.
        if (granted
                && message.from() < raft.selfId()
                && raft.log().memberships().mayLead(message.from(), raft.log().commit())
                && raft.role() instanceof PreCandidate rival) {
            rival.withdraw();
        }
    }

    /**
     * A leader that asks for a later term has stepped down or restarted, so its followers stop waiting for it.
     *
     * <p>Safety: this is the same as an election timer that runs fast. Leases have their own clock, and still bind.
     */
    private void onLeaderSteppedDown() {
        raft.becomeFollower(raft.term(), 0);
        raft.timer().endMinimumBy(raft.nowNs() + LeaseClock.durationNs(raft.membership()));
    }

    /**
     * Grants or rejects a vote (thesis §3.4, §3.6.1). A learner votes too, because it may not know yet that it was
     * promoted.
     */
    void onRequestVote(RequestVote message) {
        if (!message.transfer() && isBoundByLease()) {
            raft.ignore(message, "a leader may still hold a lease");
            return;
        }
        if (message.term() > raft.term()) {
            if (!message.transfer() && raft.hasRecentLeader()) {
                raft.ignore(message, "heard from a leader recently");
                return;
            }
            raft.becomeFollower(message.term(), 0);
        }
        boolean granted = message.term() == raft.term()
                && mayVoteFor(message.from())
                && raft.log().isUpToDate(message.lastIndex(), message.lastTerm());
        if (granted) {
            raft.voteFor(message.from());
        }
        raft.outbox()
                .sendAfterPersist(new VoteResponse(
                        raft.groupId(), raft.groupUid(), raft.selfId(), message.from(), raft.term(), granted));
    }

    /** Whether the sender's term and log allow this replica to vote for it. */
    boolean isEligible(PreVote message) {
        boolean free = message.term() > raft.term() || (message.term() == raft.term() && mayVoteFor(message.from()));
        return free && raft.log().isUpToDate(message.lastIndex(), message.lastTerm());
    }

    private boolean mayVoteFor(long candidate) {
        return raft.vote() == candidate || (raft.vote() == 0 && raft.leaderId() == 0);
    }

    private boolean isBoundByLease() {
        return LeaseClock.durationNs(raft.membership()) > 0 && raft.leaseClock().forbidsVoting(raft.membership());
    }
}

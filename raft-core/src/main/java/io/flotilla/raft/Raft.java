package io.flotilla.raft;

import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Removed;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Update;
import io.flotilla.spi.RandomSource;
import org.jspecify.annotations.Nullable;

/**
 * The state that all roles share, and the only place where term, vote and role change.
 *
 * <ul>
 *   <li>A follower becomes a pre-candidate at its timeout, or at once a candidate at a {@code TimeoutNow}.
 *   <li>A pre-candidate becomes a candidate when it has won the pre-votes.
 *   <li>A candidate becomes the leader when it has won the votes, and its own vote is durable.
 *   <li>Both become followers at a higher term, at a message of this term's leader, or when they have lost.
 *   <li>A leader becomes a follower at a higher term, or when it has heard no quorum for an election timeout.
 *   <li>A learner never campaigns.
 * </ul>
 *
 * <p>Term and vote change in memory at once, and are written with the next update. Messages that reveal them wait in
 * {@link Outbox}. A candidate counts its own vote only when it is durable.
 */
final class Raft {
    /** Terms from here on are invalid. No group reaches them, and the limit prevents overflow. */
    private static final long TERM_LIMIT = 1L << 62;

    private final RaftConfig config;
    private final RaftObserver observer;

    PeerView peers = PeerView.UNLIMITED;

    /** How far this replica's state machine is behind; see {@link Serving}. */
    long applyLagNs;

    /** See {@link Serving#deferElections}. */
    boolean defersElections;

    /** Whether an election was deferred since the last message of a leader. */
    private boolean hasDeferredElection;
    /** Null unless this replica has stepped down for the other voters, and has followed no leader since. */
    @Nullable
    WithheldCandidacy withheld;

    /** See {@link Serving#isLastLeader}. */
    boolean isLastLeader;

    private final Durability durability;
    private final RaftLog log;
    private final ElectionTimer timer;

    /** Null until it is needed. A clock that has observed no time has no state. */
    private @Nullable LeaseClock leaseClock;

    /** The current membership, indexed for quorum calculations. */
    private IndexedMembership replicas;

    /**
     * The membership instance for which {@link #replicas} was last looked up. Groups share {@code IndexedMembership}
     * objects, so {@code replicas.membership()} may be an equal but different instance.
     */
    private Membership indexed;

    /** Whether the newest membership has removed this replica. */
    private boolean left;

    private long term;
    /** Whom this replica voted for in {@link #term}; 0 for none. */
    private long vote;
    /** Leader of {@link #term}, as far as known; 0 for none. */
    private long leaderId;

    private Role role;
    /** When the leader was last heard from. Undefined while no leader is known. */
    private long leaderHeardNs;
    /** The time of the current step. */
    private long nowNs;

    /** Created on demand. The outbox and its {@code Update} are freed while the replica is suspended. */
    private @Nullable Outbox outbox;
    /** The highest index that an update has released for applying. */
    private long applyTo;

    private @Nullable Transfer transfer;
    /** The term in which TimeoutNow was sent for the current transfer, which can outlast a term; 0 if not sent. */
    long timeoutNowTerm;
    /** The lowest match index of all members, as far as known. */
    private long matchedByAll;

    Raft(RaftConfig config, InitialState start, RandomSource random, RaftObserver observer, long nowNs) {
        this.config = config;
        this.observer = observer;
        this.nowNs = nowNs;
        MembershipLog memberships = new MembershipLog(start.memberships());
        indexed = memberships.current();
        replicas = IndexedMembership.of(indexed, config.key().replicaId());
        term = start.hardState().term();
        vote = start.hardState().vote();
        durability = new Durability(start.lastWriteId());
        log = new RaftLog(
                start.terms(), memberships, config.groupUid(), start.hardState().commit(), start.appliedIndex());
        timer = new ElectionTimer(config.electionTimeoutNs(), random, nowNs);
        role = passiveRole();
        applyTo = log.applied();
        Invariants.checkIndexOrder(this);
    }

    void step(Message message, long now) {
        nowNs = now;
        observer.onStep();
        String refusal = refusalOf(message);
        if (refusal != null) {
            ignore(message, refusal);
        } else if (message instanceof Removed) {
            update().leftByRepair |= Repair.separatesTerms(message.term(), term);
            update().removed |= !update().leftByRepair;
        } else if (replicas.positionOf(message.from()) < 0 && !acceptsNonMember(message)) {
            ignore(message, "from a non-member");
        } else if (message instanceof PreVote preVote) {
            election().onPreVote(preVote);
        } else if (message instanceof RequestVote requestVote) {
            election().onRequestVote(requestVote);
        } else if (message.term() < term) {
            onEarlierTerm(message);
        } else {
            if (message.term() > term && !(message instanceof PreVoteResponse response && response.granted())) {
                becomeFollower(message.term(), message.kind().isFromLeader() ? message.from() : 0);
            }
            role.step(message);
            if (!replicas.membership().learners().isEmpty()
                    && role.kind() == RoleKind.FOLLOWER
                    && passiveKind() == RoleKind.LEARNER) {
                enterRole(passiveRole()); // the demotion of this voter has just been committed
                notifyLeadership();
            }
        }
    }

    void step(LocalInput input, long now) {
        nowNs = now;
        observer.onStep();
        if (input instanceof LocalInput.Durable durable) {
            onDurable(durable.writeId());
        } else if (input instanceof LocalInput.Read read) {
            role.onRead(read.readId(), read.callers());
        } else if (input instanceof LocalInput.Tick) {
            onTick();
        } else if (input instanceof LocalInput.Campaign) {
            election().campaign(false);
        } else if (input instanceof LocalInput.AskForLeader) {
            election().askForLeader();
        } else if (input instanceof LocalInput.Resume && role.kind() != RoleKind.LEADER) {
            leaderHeardNs = now;
            timer.restart(now);
        } else if (input instanceof LocalInput.LeaderLost) {
            if (leaderId != 0 && role.kind() != RoleKind.LEADER) {
                becomeFollower(term, 0);
            }
        } else if (input instanceof LocalInput.ElectionDue) {
            timer.restart(now - 2 * config.electionTimeoutNs());
            onTick();
        } else if (input instanceof LocalInput.Compact compact) {
            log.compact(compact.index());
        } else if (input instanceof LocalInput.Transfer wanted && role.kind() != RoleKind.LEADER) {
            endTransfer(wanted.target(), false, "not the leader");
        } else {
            role.onInput(input);
        }
    }

    void onApplied(long index, long now) {
        nowNs = now;
        observer.onStep();
        log.appliedTo(index);
        trimMemory();
    }

    /** True if {@link #flush} would change the update. */
    boolean hasWork() {
        return role.hasWork()
                || outbox().hasMessagesAwaitingPersist()
                || outbox().hasReleased()
                || log.hasUnwritten()
                || durability.isHardStateChanged()
                || log.applyTo() > applyTo;
    }

    /** Completes the update for the steps since the last flush: its log write, its messages and its apply index. */
    void flush() {
        if (role.hasWork()) {
            role.flush();
        }
        if (durability.isHardStateChanged() || log.hasUnwritten()) {
            HardState hardState = durability.isHardStateChanged() ? new HardState(term, vote, log.commit()) : null;
            long writeId = durability.issueWriteId();
            update().memberships = log.takeMemberships();
            update().write = new LogWrite(
                    config.key(),
                    config.groupUid(),
                    writeId,
                    hardState,
                    log.commit(),
                    log.memory().takeUnwritten(writeId),
                    log.takeCompaction());
        }
        update().removed |= left && log.memberships().currentIndex() <= log.commit();
        outbox().flush(term);
        Invariants.check(log.applyTo() >= applyTo, "applyTo decreased", log.applyTo(), applyTo);
        applyTo = log.applyTo();
        update().applyTo = applyTo;
        trimMemory();
        Invariants.checkIndexOrder(this);
    }

    private void trimMemory() {
        log.memory()
                .trim(
                        log.applied(),
                        role.neededFrom(),
                        config.cachedBytes(),
                        log.applyTo(),
                        config.maxUnappliedBytes());
    }

    /** The state from which a new {@link RaftNode} can continue. */
    InitialState stateForRestart() {
        HardState hardState = new HardState(term, vote, log.commit());
        return new InitialState(
                hardState,
                log.copyTerms(),
                durability.newestWriteId(),
                log.memberships().entries(),
                log.applied());
    }

    /**
     * Follows {@code leader} (0 if unknown) in the same or a later term. A follower's election timer keeps running, so
     * a vote request alone does not delay its own election.
     */
    void becomeFollower(long newTerm, long leader) {
        boolean waiting = role.kind() == RoleKind.FOLLOWER;
        if (newTerm > term) {
            setTermAndVote(newTerm, 0);
        }
        leaderId = leader;
        leaderHeardNs = nowNs;
        enterRole(passiveRole());
        if (!waiting) {
            timer.restart(nowNs);
        }
        timer.randomizeTimeout();
        notifyLeadership();
    }

    /**
     * Starts a pre-vote in the same term (thesis §9.6). Clears the known leader, so that this replica grants other
     * pre-votes.
     */
    PreCandidate becomePreCandidate() {
        PreCandidate preCandidate = new PreCandidate(this);
        startCampaign(preCandidate);
        observer.onCampaign(term + 1, true);
        return preCandidate;
    }

    /** Votes for itself in the next term (thesis §3.4). */
    Candidate becomeCandidate(boolean forTransfer) {
        setTermAndVote(term + 1, config.key().replicaId());
        Candidate candidate = new Candidate(this, forTransfer);
        startCampaign(candidate);
        observer.onCampaign(term, false);
        return candidate;
    }

    private void startCampaign(Role newRole) {
        leaderId = 0;
        enterRole(newRole);
        timer.restart(nowNs);
        timer.randomizeTimeout();
        notifyLeadership();
    }

    /** Becomes the leader and appends a no-op entry, so that earlier entries can commit (thesis §3.6.2, §6.4). */
    void becomeLeader() {
        isLastLeader = true;
        leaderId = config.key().replicaId();
        Leader leader = new Leader(this);
        enterRole(leader);
        notifyLeadership();
        leader.appendEmpty();
    }

    /** Records this replica's vote. It may vote only once per term. */
    void voteFor(long candidate) {
        Invariants.check(vote == 0 || vote == candidate, "second vote in one term: first, second", vote, candidate);
        if (vote != candidate) {
            setTermAndVote(term, candidate);
        }
        timer.restart(nowNs);
    }

    /** Records a message from the leader of this term. */
    void onLeaderContact(long from) {
        if (leaderId != from) {
            Invariants.check(leaderId == 0, "two leaders in one term: known, heard", leaderId, from);
            leaderId = from;
            notifyLeadership();
        }
        leaderHeardNs = nowNs;
        hasDeferredElection = false;
        withheld = null;
        isLastLeader = false;
        timer.restart(nowNs);
        if (leaseClock != null) {
            leaseClock.onLeaderHeard();
        }
    }

    /** Records the last of the leader's messages that {@link DeferredInputs} has taken. */
    void onDeferredContact(long leader, long leaderTerm, long heardNs) {
        Invariants.check(
                leaderTerm == term && isVoteDurable() && !log.hasUnwritten(),
                "the protocol has run ahead of its deferred entries: their term, term",
                leaderTerm,
                term);
        nowNs = heardNs;
        onLeaderContact(leader);
    }

    long leaderHeardNs() {
        return leaderHeardNs;
    }

    /** Records that the leader was alive at {@code atNs}, as learned from its host and not from a Raft message. */
    void leaderWasAlive(long atNs) {
        leaderHeardNs = Math.max(leaderHeardNs, atNs);
        timer.restart(leaderHeardNs);
    }

    /**
     * Leader stickiness: while this is true, vote requests for later terms are ignored (thesis §4.2.3). It requires
     * CheckQuorum, which makes a leader without a quorum step down.
     */
    boolean hasRecentLeader() {
        if (!config.checkQuorum() || leaderId == 0) {
            return false;
        }
        return role.kind() == RoleKind.LEADER
                || role.reliesOnPulses()
                || nowNs - leaderHeardNs < config.electionTimeoutNs();
    }

    void beginTransfer(long target) {
        timeoutNowTerm = 0;
        transfer = new Transfer(target, nowNs + config.electionTimeoutNs());
    }

    /** The target of the leadership transfer in progress; 0 for none. */
    long transferTarget() {
        return transfer == null ? 0 : transfer.target();
    }

    void endTransfer(long target, boolean success, String reason) {
        update().transfer = new Update.TransferEnded(target, success, reason);
    }

    /** Records that every member has stored the log durably up to {@code index}. The value never decreases. */
    void matchedByAll(long index) {
        matchedByAll = Math.max(matchedByAll, index);
    }

    long matchedByAll() {
        return matchedByAll;
    }

    /** Sends a read index to another replica. */
    void answerRead(long asker, long requestId, long index) {
        outbox().send(new ReadIndexResponse(groupId(), groupUid(), selfId(), asker, term, requestId, index));
    }

    /** Rejects a ReadIndex request. Sends nothing while the term is not durable. */
    void refuseRead(long asker, long requestId) {
        if (durability.isHardStateDurable()) {
            outbox().send(new ReadIndexResponse(groupId(), groupUid(), selfId(), asker, term, requestId, 0));
        }
    }

    void ignore(Object input, String reason) {
        observer.onIgnored(input, reason);
    }

    RaftObserver observer() {
        return observer;
    }

    RaftConfig config() {
        return config;
    }

    Membership membership() {
        return log.memberships().current();
    }

    IndexedMembership replicas() {
        return replicas;
    }

    Durability durability() {
        return durability;
    }

    RaftLog log() {
        return log;
    }

    Outbox outbox() {
        if (outbox == null) {
            outbox = new Outbox(durability);
        }
        return outbox;
    }

    /** Frees the outbox, unless it holds messages. The update must be empty. */
    void dropOutbox() {
        if (outbox != null && outbox.heldCount() == 0) {
            outbox = null;
        }
    }

    Update update() {
        return outbox().update();
    }

    ElectionTimer timer() {
        return timer;
    }

    Election election() {
        return new Election(this);
    }

    LeaseClock leaseClock() {
        if (leaseClock == null) {
            leaseClock = new LeaseClock();
        }
        return leaseClock;
    }

    Role role() {
        return role;
    }

    long groupId() {
        return config.key().groupId();
    }

    long groupUid() {
        return config.groupUid();
    }

    long selfId() {
        return config.key().replicaId();
    }

    long term() {
        return term;
    }

    long vote() {
        return vote;
    }

    long leaderId() {
        return leaderId;
    }

    long nowNs() {
        return nowNs;
    }

    /** True if term and vote, as they are now, are durable. */
    boolean isVoteDurable() {
        return durability.isHardStateDurable();
    }

    /**
     * Whether this replica may start an election. A voter of any membership since the last committed one may: after an
     * interrupted change, the group can need the log of a replica that is not in the newest membership (thesis
     * §4.2.2).
     */
    boolean canCampaign() {
        return config.mayCampaign() && hasNextTerm() && log.memberships().mayLead(selfId(), log.commit());
    }

    /** Skips one election of a replica that defers them. Every other voter times out before its next one. */
    boolean tryDeferElection() {
        boolean defers = defersElections && !hasDeferredElection;
        hasDeferredElection = defers || hasDeferredElection;
        return defers;
    }

    boolean withholdsCandidacy() {
        return withheld != null && withheld.lasts(nowNs);
    }

    boolean hasNextTerm() {
        return term + 1 < TERM_LIMIT;
    }

    /**
     * Call after an append or a truncation. The log's newest membership takes effect at once, committed or not (thesis
     * §4.1).
     */
    @SuppressWarnings("ReferenceEquality") // each membership entry has its own instance; runs for every block
    void followMembership() {
        if (indexed == membership()) {
            return;
        }
        indexed = membership();
        replicas = IndexedMembership.of(membership(), selfId());
        left = replicas.self() < 0 && selfId() <= membership().highestReplicaId();
        if (role.kind() == RoleKind.FOLLOWER || role.kind() == RoleKind.LEARNER) {
            if (role.kind() != passiveKind()) {
                enterRole(passiveRole());
                notifyLeadership();
            }
        } else {
            role.onMembership();
        }
    }

    /** When the next {@link LocalInput.Tick} is due. */
    long deadlineNs() {
        return transfer == null ? role.deadlineNs() : Math.min(role.deadlineNs(), transfer.deadlineNs());
    }

    /** The prefix of log and error messages. */
    String logPrefix() {
        return config.key().toString();
    }

    private Role passiveRole() {
        return passiveKind() == RoleKind.LEARNER ? new Learner(this) : new Follower(this);
    }

    /**
     * The role of this replica when it neither leads nor campaigns. A learner acts as a follower while the group may
     * still need it as a leader.
     */
    private RoleKind passiveKind() {
        return membership().learners().containsKey(selfId())
                        && !log.memberships().mayLead(selfId(), log.commit())
                ? RoleKind.LEARNER
                : RoleKind.FOLLOWER;
    }

    private @Nullable String refusalOf(Message message) {
        if (message.groupId() != groupId() || message.groupUid() != groupUid()) {
            return "wrong group or group incarnation";
        }
        if (message.to() != selfId() || message.from() == selfId()) {
            return "for another replica, or from this one";
        }
        return message.term() < 0 || message.term() >= TERM_LIMIT ? "invalid term" : null;
    }

    /**
     * Whether to process a message from a non-member. A sender whose removal is committed gets a removal notice
     * instead. Any other sender may have joined while this replica was down, and may need its vote or be the leader.
     * Its message is accepted unless another leader is active.
     */
    private boolean acceptsNonMember(Message message) {
        if (log.memberships().isRemoved(message.from(), log.commit())) {
            sendRemovalNotice(message.from());
            return false;
        }
        return message.from() == leaderId || !hasRecentLeader();
    }

    void notifyIfRemoved(long from, long now) {
        nowNs = now;
        if (log.memberships().isRemoved(from, log.commit())) {
            sendRemovalNotice(from);
        }
    }

    /** Notifies a replica of its removal. Sends nothing while the term is not durable. */
    void sendRemovalNotice(long replicaId) {
        if (durability.isHardStateDurable()) {
            long index = log.memberships().committedIndex(log.commit());
            outbox().send(new Removed(groupId(), groupUid(), selfId(), replicaId, term, index));
        }
    }

    /**
     * Replies to a stale leader with the current term. That leader then steps down, which lets a replica with a higher
     * term rejoin (etcd raft d4471b2).
     */
    private void onEarlierTerm(Message message) {
        if (message instanceof Replicate || message instanceof Heartbeat) {
            outbox().sendAfterPersist(new HeartbeatResponse(groupId(), groupUid(), selfId(), message.from(), term, 0));
        } else {
            ignore(message, "stale term");
        }
    }

    private void onDurable(long writeId) {
        if (durability.markDurable(writeId)) {
            log.memory().markDurable(writeId);
            role.onDurable();
        }
    }

    private void onTick() {
        Transfer pending = transfer;
        if (pending != null && nowNs - pending.deadlineNs() >= 0) {
            transfer = null;
            endTransfer(pending.target(), false, "timed out");
        }
        role.onTick();
    }

    private void setTermAndVote(long newTerm, long newVote) {
        Invariants.check(newTerm >= term, "term decreased: new, old", newTerm, term);
        term = newTerm;
        vote = newVote;
        durability.hardStateChanged();
    }

    private void enterRole(Role newRole) {
        role.leave();
        role = newRole;
    }

    private void notifyLeadership() {
        update().leadershipChanged = true;
        observer.onLeadership(role.kind(), term, leaderId);
        Transfer pending = transfer;
        if (pending != null && leaderId != 0 && leaderId != selfId()) {
            transfer = null;
            boolean success = leaderId == pending.target();
            endTransfer(
                    pending.target(),
                    success,
                    success
                            ? "replica " + leaderId + " is the leader"
                            : "another replica, " + leaderId + ", is the leader");
        }
    }
}

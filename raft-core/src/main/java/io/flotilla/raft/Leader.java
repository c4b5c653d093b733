package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.EntryBlockBuilder;
import io.flotilla.model.EntryKind;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Membership;
import io.flotilla.model.Message.Heartbeat;
import io.flotilla.model.Message.HeartbeatResponse;
import io.flotilla.model.Message.ReadIndexRequest;
import io.flotilla.model.Message.Replicate;
import io.flotilla.model.Message.ReplicateAck;
import io.flotilla.model.Message.ReplicateReject;
import io.flotilla.model.Message.SnapshotOffer;
import io.flotilla.model.Message.TimeoutNow;
import org.jspecify.annotations.Nullable;

/**
 * Leads one term: appends proposals, replicates, commits by counting, serves reads, and goes when it hears no quorum. Never
 * overwrites its own log (thesis §3.3, Leader Append-Only). Sends at the end of a round, so that what came together leaves together.
 */
final class Leader extends Role {
    private static final byte[] NOTHING = {};

    /** For so many reads the first answer is worth the questions that the others answer in vain. */
    private static final int MANY_READS = 8;

    /** So long a read waits for the voters that were asked before others are asked as well. */
    private static final long READ_PATIENCE_NS = 5_000_000L;

    private final RaftLog log;
    private final Replication replication;
    private final ReadIndex reads;
    private final ReadVoters readVoters;
    private final MembershipChange change;
    private final LeaderLease lease;
    /** Something happened in this round that {@link #flush} has to look at. */
    private boolean work = true;
    /** An index may have reached a quorum. */
    private boolean counting;
    /** When a quorum must have been heard since the last look. */
    private long quorumDeadlineNs;

    /** Its supporters are a quorum. */
    private boolean supported;

    /** A read on another replica may wait for entries up to here. */
    private long remoteReadIndex;

    private boolean timeoutNowSent;
    /** Members have left with the newest membership, and are told once it is committed. */
    private boolean removalNoticePending;
    /** The membership in force is not the last one of its change, or leaves this leader out. */
    private boolean changing;

    Leader(Raft raft) {
        super(raft);
        log = raft.log();
        replication = new Replication(raft);
        reads = new ReadIndex(raft);
        readVoters = new ReadVoters(raft, replication);
        change = new MembershipChange(raft, replication);
        lease = new LeaderLease(raft, replication);
        quorumDeadlineNs = raft.nowNs() + raft.config().electionTimeoutNs();
        changing = isChanging();
        supported = Supporters.areQuorum(replication, raft().replicas());
    }

    private boolean isChanging() {
        Membership membership = raft().membership();
        return membership.isChanging() || !membership.voters().containsKey(raft().selfId());
    }

    @Override
    RoleKind kind() {
        return RoleKind.LEADER;
    }

    /** Opens the term: earlier entries commit with this one, and only with one of this term (thesis §3.6.2, Figure 3.7). */
    void appendEmpty() {
        append(EntryBlockBuilder.single(
                EntryKind.EMPTY, NOTHING, log.lastIndex() + 1, raft().term(), raft().groupUid()));
    }

    /** True if a proposal would be taken: not while leadership is handed over (thesis §3.10). */
    boolean canPropose() {
        return raft().transferTarget() == 0 && !raft().membership().features().destroyed();
    }

    /** Whether a read can be served at the commit index without asking a quorum. */
    boolean useLease() {
        boolean valid = hasCommittedInTerm() && lease.use();
        work |= lease.wantsRenewal();
        return valid;
    }

    /** True once an entry of this term is committed: only then does the leader know what is committed (thesis §6.4). */
    boolean hasCommittedInTerm() {
        return log.termAt(log.commit()) == raft().term();
    }

    /** True if every member has everything and knows it, and nothing is under way: only silence is left to break. */
    boolean isQuiet() {
        return hasNothingPending() && replication.isEveryoneUpToDate();
    }

    /** Whether no membership change, transfer or read is in progress. */
    boolean hasNothingPending() {
        return !changing && raft().transferTarget() == 0 && reads.pendingSequence() == 0;
    }

    @Override
    void tell(GaugeSink backlog) {
        backlog.add("reads_unplaced", reads.waiting());
        replication.tell(backlog);
    }

    Replication replication() {
        return replication;
    }

    Support.Heartbeats heartbeats() {
        return changing || raft().transferTarget() != 0 || !supported
                ? Support.Heartbeats.REGULAR
                : Supporters.heartbeats(replication, raft().replicas());
    }

    /** The quorum check pauses while the supporters are a quorum, and then starts with a whole timeout. */
    void onLiveness(long nowNs) {
        boolean before = supported;
        supported = Supporters.areQuorum(replication, raft().replicas());
        if (before && !supported) {
            quorumDeadlineNs = nowNs + raft().config().electionTimeoutNs();
            replication.forgetAnswers();
        }
    }

    @Override
    long deadlineNs() {
        return raft().config().checkQuorum() && !supported ? quorumDeadlineNs : Long.MAX_VALUE;
    }

    /** A leader that heard no quorum for an election timeout goes: another may lead already (thesis §6.2). */
    @Override
    void onTick() {
        work = true;
        if (!raft().config().checkQuorum() || supported || raft().nowNs() - quorumDeadlineNs < 0) {
            return;
        }
        quorumDeadlineNs = raft().nowNs() + raft().config().electionTimeoutNs();
        if (!replication.wasQuorumHeard()) {
            raft().becomeFollower(raft().term(), 0);
        }
    }

    @Override
    void onInput(LocalInput input) {
        work = true;
        if (input instanceof LocalInput.Propose propose) {
            propose(propose.block());
        } else if (input instanceof LocalInput.HeartbeatDue) {
            replication.heartbeats(reads.pendingSequence(), !hasNothingPending());
        } else if (input instanceof LocalInput.CommitDue) {
            if (canAskOthers() && raft().nowNs() - reads.waitingSinceNs() >= READ_PATIENCE_NS) {
                readVoters.askOthers(reads.sequence());
            }
            replication.sendCommitIndex(reads.pendingSequence());
        } else if (input instanceof LocalInput.RangeRead read) {
            replication.rangeRead(read);
        } else if (input instanceof LocalInput.Unreachable unreachable) {
            Progress progress = replication.progress(unreachable.replicaId());
            if (progress != null) {
                progress.unreachable();
                readVoters.onUnreachable(progress.id());
            }
        } else if (input instanceof LocalInput.MatchDue) {
            shareMatch();
        } else if (input instanceof LocalInput.Transfer transfer) {
            beginTransfer(transfer.target());
        } else if (input instanceof LocalInput.StepDown) {
            raft().becomeFollower(raft().term(), 0);
        } else if (input instanceof LocalInput.Reconfigure reconfigure) {
            append(change.begin(reconfigure));
        } else if (input instanceof LocalInput.StoresKnown met) {
            append(change.stores(met.stores()));
        } else if (input instanceof LocalInput.SetFeatures set) {
            append(change.features(set.features()));
        } else if (input instanceof LocalInput.Resume resume) {
            quorumDeadlineNs = raft().nowNs() + raft().config().electionTimeoutNs();
            replication.resume(resume.suspendedNs());
        } else {
            super.onInput(input);
        }
    }

    @Override
    void onRead(long readId, int callers) {
        work = true;
        reads.add(raft().selfId(), readId, callers);
    }

    @Override
    void onReadIndexRequest(ReadIndexRequest message) {
        work = true;
        remoteReadIndex = hasCommittedInTerm() ? log.commit() : log.lastIndex();
        if (hasCommittedInTerm() && replication.isQuorumWith(message.from())) {
            // Whoever asks was in this term after the read came: it has said what a round would ask.
            raft().answerRead(message.from(), message.requestId(), log.commit());
        } else {
            reads.add(message.from(), message.requestId(), 1);
        }
    }

    @Override
    void onReplicateAck(ReplicateAck message) {
        Progress progress = replication.heard(message.from());
        if (progress == null || message.matchIndex() > log.lastIndex()) {
            raft().ignore(message, "acknowledges entries that were never sent");
            return;
        }
        progress.noteRestoring(message.matchIndex(), message.restoring());
        if (progress.acknowledged(message.matchIndex(), log.firstIndex())) {
            counting = true;
            progress.onProgress(raft().nowNs());
            if (progress.match() >= log.commit()) {
                progress.inSync(raft().nowNs());
            }
        }
        noteCurrent(progress);
        work = true;
    }

    private void noteCurrent(Progress progress) {
        if (changing || raft().replicas().hasWitness()) {
            replication.noteCurrent(progress);
        }
    }

    @Override
    void onReplicateReject(ReplicateReject message) {
        replication.refused(message);
        work = true;
    }

    @Override
    void onHeartbeatResponse(HeartbeatResponse message) {
        Progress progress = replication.heard(message.from());
        if (progress == null) {
            raft().ignore(message, "no matching request");
            return;
        }
        progress.resume();
        progress.onHeartbeatAnswered(log.lastIndex(), reads.pendingSequence() != 0, raft().nowNs());
        noteCurrent(progress);
        if (message.readSequence() <= reads.sequence()) {
            progress.readAnswered(message.readSequence());
        }
        work = true;
    }

    @Override
    void onReplicate(Replicate message) {
        throw twoLeaders(message.from());
    }

    @Override
    void onHeartbeat(Heartbeat message) {
        throw twoLeaders(message.from());
    }

    /** What is committed is counted anew by the membership in force, and so are reads that wait. */
    @Override
    void onMembership() {
        replication.onMembership();
        readVoters.onMembership();
        lease.revoke();
        onLiveness(raft().nowNs());
        changing = isChanging();
        removalNoticePending = !raft().membership().isJoint();
        counting = true;
        work = true;
    }

    @Override
    void onSnapshotOffer(SnapshotOffer message) {
        throw twoLeaders(message.from());
    }

    @Override
    void onDurable() {
        counting = true;
        work = true;
    }

    @Override
    boolean hasWork() {
        return work;
    }

    @Override
    void flush() {
        work = false;
        if (counting) {
            counting = false;
            commitByCounting();
        }
        if (changing && advanceMembershipChange()) {
            return;
        }
        if (removalNoticePending && log.memberships().currentIndex() <= log.commit()) {
            notifyRemovedMembers();
        }
        if ((reads.hasGathered() || lease.wantsRenewal()) && hasCommittedInTerm()) {
            boolean hasMany = reads.gatheredCallers() >= MANY_READS;
            long sequence = reads.begin(log.commit());
            raft().observer().onReadRound(sequence);
            readVoters.ask(sequence, hasMany || lease.wantsRenewal());
            if (lease.wantsRenewal()) {
                lease.onRenewalSent(sequence);
            }
        }
        lease.countAnswers();
        if (reads.pendingSequence() != 0 || readVoters.isComparing()) {
            long confirmed = replication.readsAnswered(reads.sequence());
            readVoters.onConfirmed(confirmed);
            reads.confirm(confirmed);
        }
        replication.send();
        pushTransfer();
    }

    /** Whether a read on another replica may be waiting for the commit index. */
    boolean isCommitAwaited() {
        return remoteReadIndex > 0 && replication.isCommitLagging(remoteReadIndex);
    }

    /** True if a read waits, and not everybody was asked who could answer it. */
    boolean canAskOthers() {
        return reads.pendingSequence() != 0 && readVoters.canAskOthers(reads.sequence());
    }

    @Override
    void leave() {
        reads.drop();
    }

    @Override
    long neededFrom() {
        return replication.neededFrom();
    }

    private void notifyRemovedMembers() {
        removalNoticePending = false;
        for (long left : log.memberships().left()) {
            if (left != raft().selfId()) {
                raft().sendRemovalNotice(left);
            }
        }
    }

    /** Takes the next step of a change when it is due. @return true if this leader has left its group, and leads no more */
    private boolean advanceMembershipChange() {
        append(change.next());
        if (change.isOver()) {
            notifyRemovedMembers();
            raft().becomeFollower(raft().term(), 0);
            return true;
        }
        return false;
    }

    /** Only an entry of the present term is committed by counting; earlier ones with it (thesis §3.6.2, Figure 3.7). */
    private void commitByCounting() {
        long index = replication.reachedByQuorum();
        if (index > log.commit() && log.termAt(index) == raft().term()) {
            log.commitTo(index);
            replication.updateCommittedMembers();
        }
    }

    /** Tells every member how far all have come, once for each advance. */
    private void shareMatch() {
        long match = replication.matchOfAll();
        if (match > raft().matchedByAll()) {
            raft().matchedByAll(match);
            replication.sendMinMatchIndex(match);
        }
    }

    private void propose(EntryBlock block) {
        if (!canPropose()) {
            raft().ignore(block, "leadership transfer in progress");
            return;
        }
        Invariants.check(block.term() == raft().term(), "proposed for another term", block.term(), raft().term());
        append(block);
    }

    private void append(@Nullable Membership membership) {
        if (membership != null) {
            append(MembershipChange.entry(membership, log.lastIndex() + 1, raft().term(), raft().groupUid()));
        }
    }

    private void append(EntryBlock block) {
        Supporters.creditPulses(replication, log.lastIndex(), raft().nowNs());
        log.append(block);
        raft().followMembership();
        work = true;
    }

    private void beginTransfer(long target) {
        Replicas replicas = raft().replicas();
        int position = replicas.positionOf(target);
        if (target == raft().selfId()) {
            raft().endTransfer(target, false, "replica " + target + " is already the leader");
        } else if (position < 0
                || !replicas.isVoter(position)
                || !raft().membership().voters().containsKey(target)) {
            raft().endTransfer(target, false, "replica " + target + " is not a voter");
        } else if (raft().transferTarget() != 0) {
            raft().endTransfer(target, false, "a transfer to " + raft().transferTarget() + " is in progress");
        } else {
            timeoutNowSent = false;
            raft().beginTransfer(target);
        }
    }

    /** Tells the target to stand for election once it has everything (thesis §3.10). */
    private void pushTransfer() {
        Progress target = timeoutNowSent ? null : replication.progress(raft().transferTarget());
        if (target != null && target.match() == log.lastIndex()) {
            timeoutNowSent = true;
            lease.disable();
            raft().outbox()
                    .send(new TimeoutNow(
                            raft().groupId(), raft().groupUid(), raft().selfId(), target.id(), raft().term()));
        }
    }

    private ProtocolError twoLeaders(long other) {
        return new ProtocolError(
                raft().name() + " is the leader of term " + raft().term() + ", but so is replica " + other);
    }

    @Override
    void shrink() {
        for (int i = 0; i < raft().replicas().size(); i++) {
            Progress progress = replication.progress(raft().replicas().idAt(i));
            if (progress != null) {
                progress.inflights().shrink();
            }
        }
    }
}

package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.model.internal.Message.TimeoutNow;
import org.jspecify.annotations.Nullable;

/**
 * The leader of one term. It appends proposals, replicates and commits them, serves reads, and steps down when it
 * loses its quorum. It never overwrites its own log (thesis §3.3, Leader Append-Only). It sends only in {@link
 * #flush}, so that messages are batched.
 */
final class Leader extends Role {
    private static final byte[] NOTHING = {};

    private final RaftLog log;
    private final Replication replication;
    private final MembershipChange change;
    private final CommitHistory commits;

    /** Null until it is needed, so that a group without reads neither stores nor loads it. */
    private @Nullable LeaderReads reads;
    /** Whether {@link #flush} has work. */
    private boolean work = true;
    /** Whether a new index may have reached a quorum, so that the commit index must be recomputed. */
    private boolean commitCheckDue;
    /** When the next quorum check is due. */
    private long quorumDeadlineNs;

    /**
     * Whether this leader forms a quorum with the members that it tracks by host-level heartbeats. See {@link Support}.
     */
    private boolean supported;

    /** The highest index that a read on another replica may be waiting for. */
    private long remoteReadIndex;

    /** Whether the newest membership may have removed members, which must be notified once it is committed. */
    private boolean removalNoticePending;
    /** Whether a membership change is in progress, or this leader is not a voter of the current membership. */
    private boolean changing;

    Leader(Raft raft) {
        super(raft);
        log = raft.log();
        replication = new Replication(raft);
        change = new MembershipChange(raft, replication);
        commits = new CommitHistory(raft.config().electionTimeoutNs() / 3, log.commit(), raft.nowNs());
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

    /**
     * Appends a no-op entry. Every term begins with one, because entries of earlier terms commit only with one of this
     * term (thesis §3.6.2, Figure 3.7).
     */
    void appendEmpty() {
        append(EntryBlockBuilder.single(
                EntryKind.EMPTY, NOTHING, log.lastIndex() + 1, raft().term(), raft().groupUid()));
    }

    /** False during a leadership transfer (thesis §3.10), and once the group is destroyed. */
    boolean canPropose() {
        return raft().transferTarget() == 0 && !raft().membership().features().destroyed();
    }

    /** Whether a read can be served at the commit index without asking a quorum. */
    boolean useLease() {
        LeaderLease lease = reads().lease;
        boolean valid = hasCommittedInTerm() && lease.tryUse();
        work |= lease.wantsRenewal();
        return valid;
    }

    /**
     * True once an entry of this term is committed: only then does the leader know what is committed (thesis §6.4).
     */
    boolean hasCommittedInTerm() {
        return log.termAt(log.commit()) == raft().term();
    }

    /**
     * Whether the group is idle: nothing is pending, and every member has the whole log and was sent the commit index.
     */
    boolean isQuiet() {
        return hasNothingPending() && replication.isEveryoneUpToDate();
    }

    /** Whether only entries are pending here, so that a report that commits none causes nothing else either. */
    boolean isSteady() {
        return !changing && hasNothingPending() && !removalNoticePending && !isCommitAwaited();
    }

    /** See {@link MembershipChange#isBlocked}. */
    boolean isChangeBlocked() {
        return changing && change.isBlocked();
    }

    /** Whether no transfer or read is in progress, and no membership change that can advance. */
    boolean hasNothingPending() {
        return (!changing || change.isBlocked()) && raft().transferTarget() == 0 && pendingReadRound() == 0;
    }

    @Override
    void reportGauges(GaugeSink gauges) {
        gauges.add("reads_unplaced", reads == null ? 0 : reads.rounds.pendingCount());
        replication.reportGauges(gauges);
    }

    /** See {@link Serving#awaitsSuccessor}. */
    boolean awaitsSuccessor() {
        return changing && change.awaitsSuccessor();
    }

    Replication replication() {
        return replication;
    }

    Support.Heartbeats heartbeats() {
        return (changing && !change.isBlocked()) || raft().transferTarget() != 0 || !supported
                ? Support.Heartbeats.REGULAR
                : Supporters.heartbeats(replication, raft().replicas());
    }

    /**
     * Pauses CheckQuorum while the {@link Support supporting} members form a quorum. When they no longer do, restarts
     * it with a full timeout.
     */
    void onLiveness(long nowNs) {
        boolean before = supported;
        supported = Supporters.areQuorum(replication, raft().replicas());
        if (before && !supported) {
            quorumDeadlineNs = nowNs + raft().config().electionTimeoutNs();
            replication.resetActive();
        }
    }

    @Override
    long deadlineNs() {
        return raft().config().checkQuorum() && !supported ? quorumDeadlineNs : Long.MAX_VALUE;
    }

    /**
     * CheckQuorum: steps down if no quorum has responded for an election timeout, because another leader may exist
     * (thesis §6.2).
     */
    @Override
    void onTick() {
        work = true;
        if (!raft().config().checkQuorum() || supported || raft().nowNs() - quorumDeadlineNs < 0) {
            return;
        }
        quorumDeadlineNs = raft().nowNs() + raft().config().electionTimeoutNs();
        if (!replication.checkQuorumActive()) {
            raft().becomeFollower(raft().term(), 0);
            // Followers that can still hear this replica would otherwise wait for another election timeout.
            raft().election().sendPreVoteToVoters();
        }
    }

    @Override
    void onInput(LocalInput input) {
        work = true;
        if (input instanceof LocalInput.Propose propose) {
            propose(propose.block());
        } else if (input instanceof LocalInput.HeartbeatDue) {
            replication.sendHeartbeats(pendingReadRound(), !hasNothingPending());
        } else if (input instanceof LocalInput.CommitDue) {
            if (reads != null) {
                reads.askOthersIfLate();
            }
            replication.sendCommitIndex(pendingReadRound());
        } else if (input instanceof LocalInput.RangeRead read) {
            replication.appends().onRangeRead(read);
        } else if (input instanceof LocalInput.CreditAvailable credit) {
            Progress progress = replication.progress(credit.replicaId());
            if (progress != null) {
                progress.onCreditAvailable(raft().nowNs());
            }
        } else if (input instanceof LocalInput.ResponseOverdue overdue) {
            Progress progress = replication.progress(overdue.replicaId());
            if (progress != null) {
                replication.appends().checkForLoss(progress);
                reads().voters.onUnreachable(progress.id());
            }
        } else if (input instanceof LocalInput.Unreachable unreachable) {
            Progress progress = replication.progress(unreachable.replicaId());
            if (progress != null) {
                progress.onUnreachable();
                reads().voters.onUnreachable(progress.id());
            }
        } else if (input instanceof LocalInput.MatchDue) {
            broadcastMinMatchIndex();
        } else if (input instanceof LocalInput.Transfer transfer) {
            beginTransfer(transfer.target());
        } else if (input instanceof LocalInput.StepDown) {
            raft().becomeFollower(raft().term(), 0);
        } else if (input instanceof LocalInput.StepDownAndWait) {
            raft().becomeFollower(raft().term(), 0);
            raft().withheld =
                    WithheldCandidacy.from(raft().nowNs(), raft().config().electionTimeoutNs());
            raft().election().sendPreVoteToVoters(); // the followers need not wait for their timeout
        } else if (input instanceof LocalInput.Reconfigure reconfigure) {
            append(change.begin(reconfigure));
        } else if (input instanceof LocalInput.StoresKnown known) {
            append(change.entryForStores(known.stores()));
        } else if (input instanceof LocalInput.SetFeatures set) {
            append(change.entryForFeatures(set.features()));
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
        reads().rounds.add(raft().selfId(), readId, callers);
    }

    @Override
    void onReadIndexRequest(ReadIndexRequest message) {
        work = true;
        remoteReadIndex = hasCommittedInTerm() ? log.commit() : log.lastIndex();
        if (hasCommittedInTerm() && replication.isQuorumWith(message.from())) {
            // The sender was in this term after the read arrived, so its request is itself the quorum confirmation.
            raft().answerRead(message.from(), message.requestId(), log.commit());
        } else {
            reads().rounds.add(message.from(), message.requestId(), 1);
        }
    }

    @Override
    void onReplicateAck(ReplicateAck message) {
        Progress progress = replication.markActive(message.from());
        if (progress == null || message.matchIndex() > log.lastIndex()) {
            raft().ignore(message, "acknowledges entries that were never sent");
            return;
        }
        progress.noteRestoring(message.matchIndex(), message.restoring());
        if (progress.onAcknowledged(message.matchIndex(), log.firstIndex())) {
            commitCheckDue = true;
            progress.onProgress(raft().nowNs());
            if (progress.match() >= log.commit()) {
                progress.markInSync(raft().nowNs());
            }
        }
        noteCaughtUp(progress);
        work = true;
    }

    void onApplyLag(long member, long lagNs) {
        Progress progress = replication.progress(member);
        if (progress != null) {
            progress.setApplyLagNs(lagNs);
            work = true;
        }
    }

    /** The commit index of less than an election timeout ago. */
    long earlierCommitIndex(long nowNs) {
        return commits.earlierIndex(log.commit(), nowNs);
    }

    private void noteCaughtUp(Progress progress) {
        if (changing || raft().replicas().hasWitness()) {
            replication.noteCaughtUp(progress);
        }
    }

    @Override
    void onReplicateReject(ReplicateReject message) {
        replication.onRejected(message);
        work = true;
    }

    @Override
    void onHeartbeatResponse(HeartbeatResponse message) {
        Progress progress = replication.markActive(message.from());
        if (progress == null) {
            raft().ignore(message, "no matching request");
            return;
        }
        progress.resume();
        progress.onHeartbeatAnswered(log.lastIndex(), pendingReadRound() != 0, raft().nowNs());
        noteCaughtUp(progress);
        if (message.readSequence() <= (reads == null ? 0 : reads.rounds.sequence())) {
            progress.readAnswered(message.readSequence());
        }
        work = true;
    }

    @Override
    void onReplicate(Replicate message) {
        throw twoLeadersError(message.from());
    }

    @Override
    void onHeartbeat(Heartbeat message) {
        throw twoLeadersError(message.from());
    }

    /** Recomputes the commit index and the pending read quorums under the new membership. */
    @Override
    void onMembership() {
        replication.onMembership();
        if (reads != null) {
            reads.onMembership();
        }
        onLiveness(raft().nowNs());
        changing = isChanging();
        removalNoticePending = !raft().membership().isJoint();
        commitCheckDue = true;
        work = true;
    }

    @Override
    void onSnapshotOffer(SnapshotOffer message) {
        throw twoLeadersError(message.from());
    }

    @Override
    void onDurable() {
        commitCheckDue = true;
        work = true;
    }

    @Override
    boolean hasWork() {
        return work;
    }

    @Override
    void flush() {
        work = false;
        if (commitCheckDue) {
            commitCheckDue = false;
            commitByCounting();
        }
        if (changing && advanceMembershipChange()) {
            return;
        }
        if (removalNoticePending && log.memberships().currentIndex() <= log.commit()) {
            notifyRemovedMembers();
        }
        if (reads != null) {
            reads.flush(hasCommittedInTerm());
        }
        replication.send();
        sendTimeoutNowIfReady();
    }

    long remoteReadIndex() {
        return remoteReadIndex;
    }

    /** Whether a read on another replica may be waiting for the commit index. */
    boolean isCommitAwaited() {
        return remoteReadIndex > 0 && replication.isCommitLagging(remoteReadIndex);
    }

    /** Whether a ReadIndex round is pending and some voters have not been queried. */
    boolean canAskOthers() {
        return reads != null && reads.canAskOthers();
    }

    /** The newest ReadIndex round that waits for a quorum; 0 for none. */
    private long pendingReadRound() {
        return reads == null ? 0 : reads.rounds.pendingSequence();
    }

    private LeaderReads reads() {
        if (reads == null) {
            reads = new LeaderReads(raft(), replication);
        }
        return reads;
    }

    @Override
    void leave() {
        if (reads != null) {
            reads.rounds.drop();
        }
    }

    @Override
    long neededFrom() {
        return replication.neededFrom();
    }

    private void notifyRemovedMembers() {
        removalNoticePending = false;
        for (long left : log.memberships().removedMembers()) {
            if (left != raft().selfId()) {
                raft().sendRemovalNotice(left);
            }
        }
    }

    /**
     * Appends the next entry of a membership change if it is due. Returns true if this leader was removed and has
     * stepped down.
     */
    private boolean advanceMembershipChange() {
        if (change.renewRequiredEntry()) {
            appendEmpty();
        }
        append(change.next());
        if (change.isLeaderRemoved()) {
            notifyRemovedMembers();
            raft().becomeFollower(raft().term(), 0);
            return true;
        }
        return false;
    }

    /**
     * Only an entry of the current term commits by counting replicas. Earlier entries commit with it (thesis §3.6.2,
     * Figure 3.7).
     */
    private void commitByCounting() {
        long index = replication.quorumMatchIndex();
        if (index > log.commit() && log.termAt(index) == raft().term()) {
            commits.beforeCommit(log.commit(), raft().nowNs());
            log.commitTo(index);
            replication.updateCommittedMembers();
        }
    }

    /** Sends the lowest match index to all members, if it has advanced. */
    private void broadcastMinMatchIndex() {
        long match = replication.minMatchIndex();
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
        Supporters.markActiveByPulses(replication, log.lastIndex(), raft().nowNs());
        log.append(block);
        change.onAppended();
        raft().followMembership();
        work = true;
    }

    private void beginTransfer(long target) {
        IndexedMembership replicas = raft().replicas();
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
            raft().beginTransfer(target);
        }
    }

    /** Sends TimeoutNow once the transfer target has the whole log (thesis §3.10). */
    private void sendTimeoutNowIfReady() {
        Progress target = raft().timeoutNowTerm == raft().term() ? null : replication.progress(raft().transferTarget());
        if (target != null && target.match() == log.lastIndex()) {
            if (!raft().membership().voters().containsKey(raft().selfId())) {
                // Restarts the timeout. When it expires, a departing leader appends the last entry of the change, and
                // voters with that entry reject the target.
                raft().beginTransfer(target.id());
            }
            raft().timeoutNowTerm = raft().term();
            reads().lease.disable();
            raft().outbox()
                    .send(new TimeoutNow(
                            raft().groupId(), raft().groupUid(), raft().selfId(), target.id(), raft().term()));
        }
    }

    private ProtocolError twoLeadersError(long other) {
        return new ProtocolError(
                raft().logPrefix() + " is the leader of term " + raft().term() + ", but so is replica " + other);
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

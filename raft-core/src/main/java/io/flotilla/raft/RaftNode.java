package io.flotilla.raft;

import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.spi.RandomSource;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The Raft protocol of one replica, like etcd's RawNode. Inputs go in through {@link #step}, and results come out
 * through {@link #update}. It reads no clock and no disk, so equal inputs give equal results. It is owned by one
 * thread.
 *
 * <p>Internally, {@link Raft} holds the state and the role, {@code RaftLog} the log, and {@code Outbox} the messages
 * that wait for a write. A steady replica can take some inputs without a step; see {@link DeferredInputs}.
 */
public final class RaftNode {
    /** Use {@link #raft()}, except for the key, the term, the role, the leader and the membership. */
    private final Raft state;
    /** Null unless the replica is steady. */
    private @Nullable DeferredInputs deferred;
    /** Whether the update has been returned to the caller and not yet cleared. */
    private boolean taken;

    /**
     * Starts a replica as a follower, learner or witness, from the state that its store recovered.
     *
     * @throws ProtocolError if that state is inconsistent, for example if the state machine is ahead of the log
     */
    public RaftNode(RaftConfig config, InitialState start, RandomSource random, RaftObserver observer, long nowNs) {
        state = new Raft(config, start, random, observer, nowNs);
    }

    /**
     * Processes a message from another replica. It ignores messages for another group, incarnation or receiver, and
     * those from non-members while another leader is active.
     *
     * @throws ProtocolError if an invariant does not hold: the replica must not be used again
     */
    public void step(Message message, long nowNs) {
        clearTaken();
        raft().step(message, nowNs);
    }

    /**
     * Handles a message for an earlier replica of this group on this host. If the sender was removed too, it gets a
     * removal notice, because all the members that the sender knows may be gone.
     */
    public void notifyIfRemoved(long from, long nowNs) {
        clearTaken();
        raft().notifyIfRemoved(from, nowNs);
    }

    /**
     * Processes an input from the engine.
     *
     * @throws ProtocolError if an invariant does not hold: the replica must not be used again
     */
    public void step(LocalInput input, long nowNs) {
        if (input instanceof LocalInput.Applied applied) {
            raft().onApplied(applied.index(), nowNs); // adds nothing to the update, which therefore need not be read
            return;
        }
        clearTaken();
        raft().step(input, nowNs);
    }

    /** Makes this replica ask for credit before it sends entries. Without this call, links have no limit. */
    public void setPeers(PeerView peers) {
        raft().peers = peers;
    }

    /** Whether the removal of a replica is known to be committed. */
    public boolean isRemoved(long replicaId) {
        return raft().log().memberships().isRemoved(replicaId, commitIndex());
    }

    /**
     * Whether the group may have given the sender's id to another host or store than this replica's log records. That
     * happens if a later leader discards the uncommitted entry that added the id.
     *
     * <p>Such a sender may be treated as a non-member, as it would be if the entry had never arrived. Only a replica
     * that adds up votes or acknowledgements needs to know a member's store: here the id has no vote, and this replica
     * does not lead. The discarded id never had a running replica, because only committed learners are invited.
     */
    public boolean mayHaveReassignedId(Message message) {
        long id = message.from();
        return (leaderId() == 0 || leaderId() == id)
                && message.term() > raft().log().lastTerm()
                && id != raft().selfId()
                && id > committedMembership().membership().highestReplicaId()
                && membership().learners().containsKey(id)
                && !membership().outgoing().contains(id);
    }

    /** Whether {@link #update} would return any work. */
    public boolean hasUpdate() {
        return raft().hasWork() || (!taken && isFilled());
    }

    /**
     * Returns the work since the last call, like etcd's Ready. The object is reused, and is valid until the next step.
     */
    public Update update() {
        clearTaken();
        raft().flush();
        taken = true;
        return raft().update();
    }

    /**
     * When the next {@link LocalInput.Tick} is due; {@code Long.MAX_VALUE} for never. Cheap to call. The result may be
     * too early, but never too late.
     */
    public long nextDeadlineNs() {
        return raft().deadlineNs();
    }

    public ReplicaKey key() {
        return state.config().key();
    }

    public RoleKind role() {
        return state.role().kind();
    }

    /** The latest term seen; may not be durable yet. */
    public long term() {
        return state.term();
    }

    /** Known leader's replica id; 0 for none. */
    public long leaderId() {
        return state.leaderId();
    }

    /** The newest membership in the log, committed or not. */
    public Membership membership() {
        return state.membership();
    }

    /** Whether {@code membership} matches {@code target}, or will once its pending change completes. */
    public static boolean leadsTo(Membership membership, SortedMap<String, MemberSpec> target, KnownStores stores) {
        return Reconfiguration.leadsTo(membership, target, stores);
    }

    /** The newest membership that is known to be committed. */
    public MembershipEntry committedMembership() {
        return raft().log().memberships().committed(commitIndex());
    }

    /** Whether no membership change is in progress, and the newest membership is known to be committed. */
    public boolean isMembershipSettled() {
        return !raft().membership().isChanging() && membershipIndex() <= commitIndex();
    }

    /**
     * The membership at the end of the change in progress. A replica that the change removes may not receive its later
     * entries.
     */
    public Membership finishedMembership() {
        return Reconfiguration.outcome(raft().membership());
    }

    /**
     * The membership that would result from changing {@code current} to {@code target}. {@code current} must not be
     * joint.
     */
    public static Membership outcomeOf(Membership current, SortedMap<String, MemberSpec> target, KnownStores stores) {
        return Reconfiguration.outcome(Reconfiguration.begin(current, target, stores));
    }

    /** The index of the current membership's entry, which is also the id of the membership change. */
    public long membershipIndex() {
        return raft().log().memberships().currentIndex();
    }

    /**
     * The membership in effect at {@code index}, which is committed. Null if it is no longer known, so that no
     * snapshot can be taken at that index.
     */
    public @Nullable MembershipEntry membershipAt(long index) {
        return raft().log().memberships().at(index);
    }

    /** The retained memberships, ascending by index. The first has the application version of the start of the log. */
    public List<MembershipEntry> memberships() {
        return raft().log().memberships().entries();
    }

    /** The term at {@code index}; -1 if that is outside the log. */
    public long termAt(long index) {
        return raft().log().termAt(index);
    }

    /** The index of the log's first entry; {@code lastIndex() + 1} if the log is empty. */
    public long firstIndex() {
        return raft().log().firstIndex();
    }

    /** Index of the last entry of the log; may not be durable yet. */
    public long lastIndex() {
        return raft().log().lastIndex();
    }

    /** The last index that is durable on this replica. */
    public long durableIndex() {
        return raft().log().durableIndex();
    }

    /** Highest index known to be committed; may not be durable here yet. */
    public long commitIndex() {
        return raft().log().commit();
    }

    /** The highest index that may be applied: it is both committed and durable on this replica. */
    public long applyTo() {
        return raft().log().applyTo();
    }

    /** Whether a snapshot that ends at entry {@code (index, term)} is needed. If not, it must not replace the log. */
    public boolean lacks(long index, long term) {
        return raft().log().needsSnapshotAt(index, term);
    }

    /**
     * Whether a {@link LocalInput.Propose} would be accepted now: this replica leads, and no transfer is in progress.
     */
    public boolean canPropose() {
        return raft().role() instanceof Leader leader && leader.canPropose();
    }

    public Suspension suspension() {
        return new Suspension(raft());
    }

    public Support support() {
        return new Support(raft());
    }

    /** The heartbeats that this replica has to send. */
    public Support.Heartbeats heartbeats() {
        return raft().role() instanceof Leader leader ? leader.heartbeats() : Support.Heartbeats.NONE;
    }

    /** The earliest {@link Support#unansweredSinceNs} of all members. */
    public long unansweredSinceNs() {
        return raft().role() instanceof Leader leader
                ? Supporters.unansweredSinceNs(leader.replication(), lastIndex())
                : Long.MAX_VALUE;
    }

    /** Frees buffers. Call only after the last update was handled. */
    public void shrink() {
        clearTaken();
        if (!hasUpdate()) {
            raft().dropOutbox();
        }
        raft().role().shrink();
        evictEntries();
        raft().log().memory().shrink();
    }

    /** The size of the entries in memory, without a leader's unapplied entries, which count as proposals. */
    public long heldBytes() {
        InMemoryLog memory = raft().log().memory();
        return role() == RoleKind.LEADER ? memory.bytes() - memory.neededBytes() : memory.bytes();
    }

    /** The lowest index in memory; {@code lastIndex() + 1} if there is none. */
    public long firstIndexInMemory() {
        return raft().log().memory().firstIndex();
    }

    /**
     * Removes the durable entries from memory. They are read from the log store when they are needed. Uncommitted
     * entries stay while a leader is committing, because they are about to be applied.
     */
    public void evictEntries() {
        // A new leader commits nothing until a quorum has its whole log, which may not fit into memory.
        evictUpTo(role() == RoleKind.LEADER || hasCommittedInTerm() ? applyTo() : durableIndex());
    }

    /** Removes all durable entries from memory, committed or not. */
    public void evictDurableEntries() {
        evictUpTo(durableIndex());
    }

    private void evictUpTo(long index) {
        raft().log().memory().trim(raft().log().applied(), Long.MAX_VALUE, 0, index, 0);
    }

    /**
     * Whether this leader is streaming entries to the member, and so must be told if the member becomes unreachable.
     */
    public boolean isStreamingTo(long member) {
        Progress progress =
                raft().role() instanceof Leader leader ? leader.replication().progress(member) : null;
        return progress != null
                && (progress.state() == Progress.State.REPLICATE || progress.state() == Progress.State.READING);
    }

    /**
     * Whether a member {@link Support supports} this leader and has answered everything, so that a broken connection
     * has lost nothing.
     */
    public boolean isUpToDate(long member) {
        Progress progress =
                raft().role() instanceof Leader leader ? leader.replication().progress(member) : null;
        return progress != null && progress.isUpToDate(lastIndex());
    }

    /** Whether the group uses leases, so that {@link #observeClock} must precede each input. */
    public boolean usesLeases() {
        return state.replicas().membership().features().leaseMs() > 0;
    }

    /** Sets the real monotonic time for the next input. Read the clock after receiving that input. */
    public void observeClock(long realNs) {
        raft().leaseClock().observe(realNs);
    }

    /** Whether this leader may serve a read at its commit index without a quorum. Starts a renewal if one is due. */
    public boolean useLease(long realNs) {
        observeClock(realNs);
        return raft().role() instanceof Leader leader && leader.useLease();
    }

    /** Whether the entry that destroys the group is committed. */
    public boolean isDestroyed() {
        return raft().replicas().membership().features().destroyed() && membershipIndex() <= commitIndex();
    }

    public Serving serving() {
        return new Serving(raft());
    }

    /** Whether the latest transfer has told its target to campaign. The target may then win even after a timeout. */
    public boolean hasSentTimeoutNow() {
        return raft().timeoutNowTerm != 0;
    }

    /**
     * True for a leader that has committed an entry of its own term (thesis §6.4), and for a follower that knows such a
     * leader's commit.
     */
    public boolean hasCommittedInTerm() {
        return raft().leaderId() != 0 && raft().log().termAt(raft().log().commit()) == raft().term();
    }

    /**
     * The number of this leader's uncommitted blocks. The engine batches proposals for longer while this number is
     * high.
     */
    public int uncommittedBlocks() {
        return raft().role() instanceof Leader
                ? raft().log().memory().blocksAbove(raft().log().commit())
                : 0;
    }

    /** Whether this leader has sent its whole log to a quorum, and less than one window of it is uncommitted. */
    public boolean hasPipelineCapacity() {
        return raft().role() instanceof Leader leader
                && leader.replication().quorumSentIndex() == lastIndex()
                && raft().log().memory().bytesAbove(commitIndex())
                        < raft().config().maxInflightBytes();
    }

    /**
     * The size at which a new block should end. A block is sent whole, and heartbeats wait behind it on a thin link.
     */
    public int blockBytes() {
        return raft().role() instanceof Leader leader
                ? Math.min(Limits.MAX_BLOCK_BYTES, leader.replication().quorumMessageBytes())
                : Limits.MAX_BLOCK_BYTES;
    }

    /** Whether a member lacks the leader's commit index, and no message in flight carries it. */
    public boolean commitLagging() {
        return raft().role() instanceof Leader leader && leader.replication().isCommitLagging(Long.MAX_VALUE);
    }

    /**
     * Whether {@link LocalInput.CommitDue} has work: a member lacks the commit index, or a pending read could query
     * more voters.
     */
    public boolean wantsCommitDue() {
        return commitLagging() || (raft().role() instanceof Leader leader && leader.canAskOthers());
    }

    /** Whether a read on another replica may be waiting for {@link LocalInput.CommitDue}. */
    public boolean isCommitAwaited() {
        return raft().role() instanceof Leader leader && leader.isCommitAwaited();
    }

    /** Whether this replica leads an idle group, and so may send heartbeats less often. */
    public boolean isQuiet() {
        return raft().role() instanceof Leader leader && leader.isQuiet();
    }

    /**
     * Collects blocks in memory that cover {@code [low, high)}, in order; the first may begin before low, the last may
     * end after high.
     *
     * @return false if part of the range is not in memory; nothing is added then
     */
    public boolean collect(long low, long high, List<EntryBlock> into) {
        return raft().log().memory().collect(low, high, into);
    }

    /**
     * The index up to which all members are known to have stored the log. Leaders send it on {@link
     * LocalInput.MatchDue}.
     */
    public long matchedByAll() {
        return raft().matchedByAll();
    }

    /** Whether a leadership transfer is in progress. */
    public boolean isTransferring() {
        return raft().transferTarget() != 0;
    }

    /** Whether a message may reveal the current term. */
    public boolean isTermDurable() {
        return raft().isVoteDurable();
    }

    /** The state from which a new {@code RaftNode} can continue, once all of this node's writes are durable. */
    public InitialState restart() {
        return raft().stateForRestart();
    }

    /** Why the replica makes no progress, such as which members do not respond; empty if it does. */
    public List<Obstacle> obstacles(long nowNs) {
        return Status.of(raft(), nowNs);
    }

    /** On a leader, each member's match index by replica id. Empty on other replicas. */
    public SortedMap<Long, Long> matched() {
        SortedMap<Long, Long> matched = new TreeMap<>();
        if (raft().role() instanceof Leader leader) {
            IndexedMembership replicas = raft().replicas();
            for (int i = 0; i < replicas.size(); i++) {
                Progress progress = leader.replication().progress(replicas.idAt(i));
                if (progress != null) {
                    matched.put(progress.id(), progress.match());
                } else if (i == replicas.self()) {
                    matched.put(replicas.idAt(i), raft().log().durableIndex());
                }
            }
        }
        return matched;
    }

    /** Reports the messages, log bytes and reads that are pending here. These gauges drain when the work completes. */
    public void reportGauges(GaugeSink gauges) {
        gauges.add("promises_held", raft().outbox().heldCount());
        gauges.add("log_bytes", raft().log().memory().neededBytes());
        raft().role().reportGauges(gauges);
    }

    /**
     * Lets {@code inputs} take this replica's next inputs, if the replica is steady and has no update. That lasts until
     * the next call of a method of this node, other than {@link #key}, {@link #term}, {@link #role}, {@link #leaderId},
     * {@link #membership} and {@link #usesLeases}.
     */
    public boolean trySteady(DeferredInputs inputs) {
        clearTaken();
        if (hasUpdate() || !inputs.tryBegin(raft())) {
            return false;
        }
        deferred = inputs;
        return true;
    }

    /** Gives the protocol the deferred inputs of a steady replica, which is then no longer steady. */
    public void replay() {
        DeferredInputs inputs = deferred;
        if (inputs != null) {
            deferred = null;
            inputs.replay(state);
        }
    }

    /** The only access to the state that deferred inputs can change, so that no caller sees it without them. */
    private Raft raft() {
        if (deferred != null) {
            replay();
        }
        return state;
    }

    private void clearTaken() {
        if (taken) {
            state.update().clear();
            taken = false;
        }
    }

    private boolean isFilled() {
        Update update = raft().update();
        return !update.messages.isEmpty()
                || !update.reads.isEmpty()
                || !update.readsDropped.isEmpty()
                || !update.ranges.isEmpty()
                || update.transfer != null
                || update.changeRefused != null
                || update.removed
                || update.leftByRepair
                || update.snapshotOffer != null
                || !update.snapshotsWanted.isEmpty()
                || update.leadershipChanged;
    }
}

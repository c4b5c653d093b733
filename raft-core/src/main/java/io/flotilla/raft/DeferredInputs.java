package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import org.jspecify.annotations.Nullable;

/**
 * The inputs that a steady replica takes without a step of its protocol. Among thousands of busy replicas, each step
 * finds the protocol's objects outside the CPU cache. So {@link RaftNode#trySteady} copies a few fields to this object,
 * which then decides alone. The next use of the {@link RaftNode} replays the deferred inputs, and ends the steady
 * state. Owned by the thread of that node.
 *
 * <p>Safety argument.
 *
 * <ol>
 *   <li>The copies are current. The protocol's state changes only through its {@code RaftNode}, and every method of
 *       the node replays first, except those that return the term, the role, the leader or the membership. No deferred
 *       input changes these four. So a vote, a truncation, a snapshot or a restart sees every deferred entry.
 *       The views that the node returns, such as {@link Serving}, must not be kept across {@code trySteady}.
 *   <li>A deferred durable notice or acknowledgement gets an ordinary step later. To the protocol that is a slower disk
 *       or network, and Raft is safe under any timing. Only {@code Leader} commits by counting.
 *   <li>A follower stores an append here only if {@code Follower.onReplicate} would do nothing but append it: the
 *       message is from the known leader in the current, durable term, and its one block follows the log's last entry
 *       in index and term. The block has no membership. The commit index is within the block, and so within the prefix
 *       that matches the leader's log. The write has the id that the protocol would have given it.
 *   <li>This object acknowledges an entry only on the durable notice of that entry's write, and writes become durable
 *       in order. While the replica is steady, its term has not changed and its log has only grown, so the
 *       acknowledgement is the one that {@link Outbox} would release. A replay moves the unsent ones there, where a new
 *       term drops them, and leaves none here.
 *   <li>A crash loses only entries that were not acknowledged. The others are in the log store, as after a step.
 * </ol>
 *
 * <p>Liveness. A leader defers an input only if it cannot complete a quorum, allow an apply, or cause a message. A
 * follower's commit index and apply wait for the replay, so its engine must be steady only while no caller waits there,
 * and must replay in time.
 */
public class DeferredInputs {
    private static final int MAX_BLOCKS = 24;
    private static final int MAX_BYTES = 16 << 10;

    private enum State {
        UNSTEADY,
        LEADING,
        FOLLOWING
    }

    private final ReplicaKey key;
    private final long groupId;
    private final long replicaId;
    private final long groupUid;

    private State state = State.UNSTEADY;
    private long term;
    /** The commit index, which on a follower includes that of the deferred appends. */
    private long commit;
    /** When the last deferred message arrived. */
    private long heardNs;
    /** The write of the last deferred durable notice; 0 for none. */
    private long durableWriteId;

    /**
     * The members that were sent the whole log, and the commit index that a read may await, as {@link #bitOf bits}.
     * The acknowledgement of any other replica can cause a message.
     */
    private long fullySent;

    private long highestReplicaId;

    /** How many more replicas, the leader included, may store an uncommitted entry before a quorum has it. */
    private int spareReports;

    private boolean isLeaderAheadOfItsDisk;
    /** Two are enough for a group of five: two wait for the one that commits, and two follow it. */
    private @Nullable ReplicateAck firstAck;

    private @Nullable ReplicateAck secondAck;

    private long leaderId;

    /** The follower's blocks that its protocol has not seen. Each has one write, up to {@link #lastWriteId}. */
    private EntryBlock @Nullable [] blocks;

    private int blockCount;
    private int blockBytes;
    private int acknowledgedBlocks;
    private int spareEntries = Integer.MAX_VALUE;
    private long lastIndex;
    private long lastWriteId;

    public DeferredInputs(ReplicaKey key, long groupUid) {
        this.key = key;
        this.groupId = key.groupId();
        this.replicaId = key.replicaId();
        this.groupUid = groupUid;
    }

    /** Whether inputs may be deferred now. */
    public final boolean isSteady() {
        return state != State.UNSTEADY;
    }

    /**
     * Called after a replay that has given the protocol inputs, so that its update must be handled. The node may be
     * used.
     *
     * @param hadEntries whether a follower has adopted entries
     * @param heardNs when the last of these arrived
     */
    protected void onReplayed(boolean hadEntries, long heardNs) {}

    /** Limits the entries that a follower defers from now on, because the replay makes all of them due at once. */
    protected final void limitEntries(int count) {
        spareEntries = count;
    }

    /** Copies the state of a protocol without an update. Returns false if the replica is not steady. */
    final boolean tryBegin(Raft raft) {
        RaftLog log = raft.log();
        if (!raft.isVoteDurable()
                || raft.outbox().holdsMessages()
                || raft.transferTarget() != 0
                || log.memberships().currentIndex() > log.commit()
                || raft.replicas().hasWitness()
                || LeaseClock.durationNs(raft.membership()) > 0) {
            return false;
        }
        term = raft.term();
        commit = log.commit();
        heardNs = raft.nowNs();
        lastIndex = log.lastIndex();
        lastWriteId = raft.durability().newestWriteId();
        if (raft.role() instanceof Leader leader && leader.isSteady()) {
            copyProgress(raft, leader);
            state = State.LEADING;
        } else if (raft.role() instanceof Follower follower
                && follower.isSteady()
                && log.lastTerm() == term
                && raft.replicas().positionOf(raft.leaderId()) >= 0) {
            leaderId = raft.leaderId();
            state = State.FOLLOWING;
        }
        return isSteady();
    }

    /** The count includes learners and repeated reports, which only defers less. */
    private void copyProgress(Raft raft, Leader leader) {
        isLeaderAheadOfItsDisk = commit > raft.log().durableIndex();
        highestReplicaId = raft.replicas().membership().highestReplicaId();
        fullySent = 0;
        int reports = raft.log().durableIndex() > commit ? 1 : 0;
        for (Progress member : leader.replication().progresses()) {
            if (member != null) {
                boolean isFullySent = member.state() == Progress.State.REPLICATE
                        && member.next() > lastIndex
                        && member.sentCommit() >= leader.remoteReadIndex()
                        && !member.isRestoring();
                fullySent |= isFullySent ? bitOf(member.id()) : 0;
                reports += member.match() > commit ? 1 : 0;
            }
        }
        int quorum = Quorum.majority(raft.replicas().incoming().length);
        spareReports = commit == lastIndex ? 0 : Math.max(0, quorum - 1 - reports);
    }

    /** Only the 64 newest ids have a bit. */
    private long bitOf(long id) {
        long age = highestReplicaId - id;
        return age >= 0 && age < Long.SIZE ? 1L << age : 0;
    }

    /**
     * Defers a leader's acknowledgement. Returns false if the message needs a step.
     *
     * @param isCommitDueScheduled whether a {@link LocalInput.CommitDue} will follow. A member that acknowledges a
     *     committed entry may still lack the commit index
     */
    public final boolean tryDefer(ReplicateAck ack, boolean isCommitDueScheduled, long nowNs) {
        if (state != State.LEADING
                || ack.term() != term
                || (fullySent & bitOf(ack.from())) == 0
                || ack.restoring()
                || secondAck != null) {
            return false;
        }
        if (ack.matchIndex() > commit ? !tryReport() : !isCommitDueScheduled && commit == lastIndex) {
            return false;
        }
        if (firstAck == null) {
            firstAck = ack;
        } else {
            secondAck = ack;
        }
        heardNs = nowNs;
        return true;
    }

    private boolean tryReport() {
        boolean isSpare = spareReports > 0;
        spareReports -= isSpare ? 1 : 0;
        return isSpare;
    }

    /**
     * Defers a follower's append. Returns its write, which the caller must submit like that of an update; null if the
     * message needs a step.
     */
    public final @Nullable LogWrite tryDefer(Replicate append, long nowNs) {
        if (state != State.FOLLOWING
                || append.groupUid() != groupUid
                || append.to() != replicaId
                || append.from() != leaderId
                || append.term() != term
                || append.previousIndex() != lastIndex
                || append.previousTerm() != term
                || append.blocks().size() != 1) {
            return null;
        }
        EntryBlock block = append.blocks().get(0);
        if (block.firstIndex() != lastIndex + 1
                || block.term() != term
                || block.kind() == EntryKind.MEMBERSHIP
                || append.commit() < 0
                || append.commit() > block.lastIndex() // a replica that catches up must measure its lag
                || block.lastIndex() - lastIndex > spareEntries
                || blockCount == MAX_BLOCKS
                || block.length() > MAX_BYTES - blockBytes) {
            return null;
        }
        if (blocks == null) {
            blocks = new EntryBlock[MAX_BLOCKS];
        }
        blocks[blockCount++] = block;
        blockBytes += block.length();
        spareEntries -= (int) (block.lastIndex() - lastIndex);
        lastIndex = block.lastIndex();
        commit = Math.max(commit, append.commit());
        heardNs = nowNs;
        return new LogWrite(key, groupUid, ++lastWriteId, null, commit, append.blocks(), 0);
    }

    /**
     * Defers the notice that all writes up to {@code writeId} are durable. Returns false if it needs a step. After
     * true, call {@link #takeAcknowledgement}.
     */
    public final boolean tryDeferDurable(long writeId) {
        if (state == State.UNSTEADY
                || writeId > lastWriteId
                || (state == State.LEADING && (isLeaderAheadOfItsDisk || !tryReport()))) {
            return false;
        }
        durableWriteId = Math.max(durableWriteId, writeId);
        return true;
    }

    /** Returns the acknowledgement of the deferred entries that have become durable; null if there are no new ones. */
    public final @Nullable ReplicateAck takeAcknowledgement() {
        long durableBlocks = blockCount - (lastWriteId - durableWriteId);
        if (blocks == null || durableBlocks <= acknowledgedBlocks) {
            return null;
        }
        acknowledgedBlocks = (int) durableBlocks;
        return acknowledgement(
                acknowledgedBlocks == blockCount ? lastIndex : blocks[acknowledgedBlocks - 1].lastIndex());
    }

    private ReplicateAck acknowledgement(long index) {
        return new ReplicateAck(groupId, groupUid, replicaId, leaderId, term, index);
    }

    /** Ends the steady state, and gives the protocol the deferred inputs. */
    final void replay(Raft raft) {
        state = State.UNSTEADY;
        boolean hadEntries = blocks != null;
        if (!hadEntries && durableWriteId == 0 && firstAck == null) {
            return;
        }
        if (blocks != null) {
            adoptBlocks(raft, blocks);
        }
        if (durableWriteId != 0) {
            raft.step(new LocalInput.Durable(durableWriteId), heardNs);
            durableWriteId = 0;
        }
        if (firstAck != null) {
            raft.step(firstAck, heardNs);
            firstAck = null;
        }
        if (secondAck != null) {
            raft.step(secondAck, heardNs);
            secondAck = null;
        }
        onReplayed(hadEntries, heardNs);
    }

    private void adoptBlocks(Raft raft, EntryBlock[] stored) {
        raft.onDeferredContact(leaderId, term, heardNs);
        for (int i = 0; i < blockCount; i++) {
            long writeId = raft.durability().issueWriteId();
            raft.log().append(stored[i]);
            raft.log().memory().markWritten(writeId);
            if (i >= acknowledgedBlocks) {
                raft.outbox().holdUntilDurable(acknowledgement(stored[i].lastIndex()), writeId);
            }
        }
        long issued = raft.durability().newestWriteId();
        Invariants.check(issued == lastWriteId, "deferred writes have other ids: issued, used", issued, lastWriteId);
        raft.log().commitTo(commit);
        blocks = null;
        blockCount = 0;
        blockBytes = 0;
        acknowledgedBlocks = 0;
    }
}

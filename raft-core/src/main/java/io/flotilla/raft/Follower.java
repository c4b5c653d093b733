package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.model.internal.Message.TimeoutNow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Accepts entries from the leader, and starts an election when its election timer expires (thesis §3.4, §3.5). */
class Follower extends Role {
    /** Null until the first read, and while the replica is suspended. */
    private @Nullable ForwardedReads reads;

    /**
     * Whether host-level heartbeats (pulses) replace the election timer. A change of term or leader resets this flag,
     * because it creates a new Follower.
     */
    private boolean reliesOnPulses;

    Follower(Raft raft) {
        super(raft);
    }

    @Override
    boolean reliesOnPulses() {
        return reliesOnPulses;
    }

    void setReliesOnPulses(boolean value) {
        reliesOnPulses = value;
    }

    /** Whether no timer needs the leader's messages, and no read is pending. */
    boolean isSteady() {
        return reliesOnPulses && (reads == null || reads.pendingCount() == 0);
    }

    @Override
    RoleKind kind() {
        return RoleKind.FOLLOWER;
    }

    @Override
    long deadlineNs() {
        if (reliesOnPulses) {
            return reads == null ? Long.MAX_VALUE : reads.expiresAtNs();
        }
        return raft().hasNextTerm() ? raft().timer().deadlineNs() : Long.MAX_VALUE;
    }

    @Override
    void reportGauges(GaugeSink gauges) {
        gauges.add("reads_unplaced", reads == null ? 0 : reads.pendingCount());
    }

    @Override
    void onTick() {
        if (reads != null) {
            reads.dropExpired();
        }
        if (reliesOnPulses || !raft().hasNextTerm() || !raft().timer().isExpired(raft().nowNs())) {
            return;
        }
        if (raft().withholdsCandidacy()) {
            raft().timer().restart(raft().nowNs());
        } else if (raft().canCampaign() && !raft().tryDeferElection()) {
            raft().election().campaign(false);
        } else {
            raft().election().sendPreVote();
            if (raft().leaderId() != 0) {
                // A learner must notice a lost leader too, or it would report ready forever.
                raft().becomeFollower(raft().term(), 0);
            }
        }
    }

    /** AppendEntries (thesis §3.5, Figure 3.1). */
    @Override
    void onReplicate(Replicate message) {
        if (!isWellFormed(message)) {
            raft().ignore(message, "blocks are not consecutive");
            return;
        }
        raft().onLeaderContact(message.from());
        RaftLog log = raft().log();
        if (message.previousIndex() <= log.commit()) {
            checkCommitted(message);
        }
        long last = lastIndexOf(message);
        if (last <= log.commit()) {
            acknowledge(message, log.commit());
        } else if (message.previousIndex() >= log.commit()
                && log.termAt(message.previousIndex()) != message.previousTerm()) {
            reject(message);
        } else {
            log.appendFromLeader(message.blocks());
            raft().followMembership();
            log.commitTo(Math.min(message.commit(), last));
            acknowledge(message, last);
        }
    }

    /** The leader caps a heartbeat's commit index at this replica's match index, so it is safe to commit up to it. */
    @Override
    void onHeartbeat(Heartbeat message) {
        RaftLog log = raft().log();
        raft().onLeaderContact(message.from());
        if (message.commit() > log.lastIndex()) {
            throw new ProtocolError(raft().logPrefix() + " the leader " + message.from() + " reports that entry "
                    + message.commit() + " was durable here (term " + message.term() + "), but the log ends at "
                    + log.lastIndex() + ": entries were lost");
        }
        log.commitTo(message.commit());
        if (reads != null) {
            reads.dropExpired();
        }
        raft().outbox()
                .sendAfterPersist(new HeartbeatResponse(
                        raft().groupId(),
                        raft().groupUid(),
                        raft().selfId(),
                        message.from(),
                        raft().term(),
                        message.readSequence()));
    }

    /**
     * A snapshot never replaces a log that already has its last entry, because the leader may have counted the later
     * entries (Ongaro 2014, Figure 5.3).
     */
    @Override
    void onSnapshotOffer(SnapshotOffer message) {
        raft().onLeaderContact(message.from());
        RaftLog log = raft().log();
        log.checkCommitted(message.index(), message.index(), message.indexTerm());
        if (log.needsSnapshotAt(message.index(), message.indexTerm())) {
            raft().update().snapshotOffer = message;
        } else {
            log.commitTo(message.index()); // a snapshot holds only committed entries, and this log matches it
            acknowledge(message, log.commit());
        }
    }

    /** Starts an election at once, for a leadership transfer (thesis §3.10). */
    @Override
    void onTimeoutNow(TimeoutNow message) {
        if (!raft().canCampaign() || raft().defersElections || message.from() != raft().leaderId()) {
            raft().ignore(message, "not from the leader, or not eligible to lead");
            return;
        }
        raft().election().campaign(true);
    }

    @Override
    void onRead(long readId, int callers) {
        reads().add(readId);
    }

    @Override
    void onReadIndexResponse(ReadIndexResponse message) {
        reads().onResponse(message);
    }

    @Override
    boolean hasWork() {
        return reads != null && reads.hasUnsent();
    }

    @Override
    void flush() {
        if (reads != null) {
            reads.send();
        }
    }

    @Override
    void leave() {
        if (reads != null) {
            reads.dropAll();
        }
    }

    @Override
    void shrink() {
        if (reads != null && reads.pendingCount() == 0) {
            reads = null;
        }
    }

    private ForwardedReads reads() {
        if (reads == null) {
            reads = new ForwardedReads(raft());
        }
        return reads;
    }

    /**
     * Checks leader completeness (thesis §3.6.3). A conflict with a committed entry means that one of the logs was
     * damaged or rolled back, and is fatal.
     */
    private void checkCommitted(Replicate message) {
        RaftLog log = raft().log();
        log.checkCommitted(message.previousIndex(), message.previousIndex(), message.previousTerm());
        List<EntryBlock> blocks = message.blocks();
        for (int i = 0; i < blocks.size(); i++) {
            EntryBlock block = blocks.get(i);
            log.checkCommitted(block.firstIndex(), block.lastIndex(), block.term());
        }
    }

    private void acknowledge(Message message, long matchIndex) {
        raft().outbox()
                .sendAfterPersist(new ReplicateAck(
                        raft().groupId(),
                        raft().groupUid(),
                        raft().selfId(),
                        message.from(),
                        raft().term(),
                        matchIndex));
    }

    /** Rejects the message with a hint: the last local entry whose term is at most the leader's previous term. */
    private void reject(Replicate message) {
        RaftLog log = raft().log();
        long hint =
                log.lastIndexWithTermAtMost(Math.min(message.previousIndex(), log.lastIndex()), message.previousTerm());
        raft().outbox()
                .sendAfterPersist(new ReplicateReject(
                        raft().groupId(),
                        raft().groupUid(),
                        raft().selfId(),
                        message.from(),
                        raft().term(),
                        message.previousIndex(),
                        hint,
                        log.termAt(hint)));
    }

    private static long lastIndexOf(Replicate message) {
        List<EntryBlock> blocks = message.blocks();
        return blocks.isEmpty()
                ? message.previousIndex()
                : blocks.get(blocks.size() - 1).lastIndex();
    }

    private static boolean isWellFormed(Replicate message) {
        if (message.previousIndex() < 0 || message.previousTerm() < 0 || message.commit() < 0) {
            return false;
        }
        List<EntryBlock> blocks = message.blocks();
        long next = message.previousIndex() + 1;
        long term = message.previousTerm();
        for (int i = 0; i < blocks.size(); i++) {
            EntryBlock block = blocks.get(i);
            if (block.firstIndex() != next || block.term() < term) {
                return false;
            }
            next = block.lastIndex() + 1;
            term = block.term();
        }
        return term <= message.term();
    }
}

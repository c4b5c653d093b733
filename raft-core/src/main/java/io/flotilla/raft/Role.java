package io.flotilla.raft;

import io.flotilla.model.LocalInput;
import io.flotilla.model.Message;
import io.flotilla.model.Message.Heartbeat;
import io.flotilla.model.Message.HeartbeatResponse;
import io.flotilla.model.Message.MatchedByAll;
import io.flotilla.model.Message.PreVoteResponse;
import io.flotilla.model.Message.ReadIndexRequest;
import io.flotilla.model.Message.ReadIndexResponse;
import io.flotilla.model.Message.Replicate;
import io.flotilla.model.Message.ReplicateAck;
import io.flotilla.model.Message.ReplicateReject;
import io.flotilla.model.Message.SnapshotOffer;
import io.flotilla.model.Message.TimeoutNow;
import io.flotilla.model.Message.VoteResponse;

/**
 * What a replica does while it has one role. What belongs to the role is here and dies with the object; what outlives it is
 * in {@link Raft}. Messages that arrive here are of the present term (but a granted {@link PreVoteResponse}).
 */
abstract class Role {
    private final Raft raft;

    Role(Raft raft) {
        this.raft = raft;
    }

    final Raft raft() {
        return raft;
    }

    abstract RoleKind kind();

    /** When {@link #onTick} is wanted; {@code Long.MAX_VALUE} for never. */
    abstract long deadlineNs();

    abstract void onTick();

    abstract void onReplicate(Replicate message);

    abstract void onHeartbeat(Heartbeat message);

    abstract void onSnapshotOffer(SnapshotOffer message);

    abstract void onRead(long readId, int callers);

    /** Tells what is held for others; what all roles hold is told elsewhere. */
    void tell(GaugeSink backlog) {}

    void onReplicateAck(ReplicateAck message) {
        raft.ignore(message, "not the leader");
    }

    void onReplicateReject(ReplicateReject message) {
        raft.ignore(message, "not the leader");
    }

    void onHeartbeatResponse(HeartbeatResponse message) {
        raft.ignore(message, "not the leader");
    }

    /** Too late: the question is decided. */
    void onPreVoteResponse(PreVoteResponse message) {}

    /** Too late: the election is decided. */
    void onVoteResponse(VoteResponse message) {}

    /** Not the leader: says so, if its term may be told. */
    void onReadIndexRequest(ReadIndexRequest message) {
        raft.refuseRead(message.from(), message.requestId());
    }

    void onReadIndexResponse(ReadIndexResponse message) {
        raft.ignore(message, "no ReadIndex request was sent");
    }

    void onMatchedByAll(MatchedByAll message) {
        raft.matchedByAll(message.index());
    }

    void onTimeoutNow(TimeoutNow message) {
        raft.ignore(message, "not a follower");
    }

    /** An input that is for leaders: what the engine gives to every replica alike passes silently. */
    void onInput(LocalInput input) {
        if (input instanceof LocalInput.Propose || input instanceof LocalInput.RangeRead) {
            raft.ignore(input, "not the leader");
        }
    }

    /** Another membership is in force: {@link Raft#replicas} has changed. */
    void onMembership() {}

    /** More is durable here: entries, or term and vote. */
    void onDurable() {}

    /** See {@link Support#reliesOnPulses}. */
    boolean reliesOnPulses() {
        return false;
    }

    /** True if {@link #flush} would do something. */
    boolean hasWork() {
        return false;
    }

    /** End of a round: says what the whole round adds up to. */
    void flush() {}

    /** Frees buffers before the replica is suspended. */
    void shrink() {}

    /** The role ends: gives back what waits in it. */
    void leave() {}

    /** Lowest index that someone may still ask this role for. */
    long neededFrom() {
        return Long.MAX_VALUE;
    }

    final void step(Message message) {
        switch (message.kind()) {
            case REPLICATE -> onReplicate((Replicate) message);
            case REPLICATE_ACK -> onReplicateAck((ReplicateAck) message);
            case REPLICATE_REJECT -> onReplicateReject((ReplicateReject) message);
            case HEARTBEAT -> onHeartbeat((Heartbeat) message);
            case HEARTBEAT_RESPONSE -> onHeartbeatResponse((HeartbeatResponse) message);
            case READ_INDEX_REQUEST -> onReadIndexRequest((ReadIndexRequest) message);
            case READ_INDEX_RESPONSE -> onReadIndexResponse((ReadIndexResponse) message);
            case PRE_VOTE_RESPONSE -> onPreVoteResponse((PreVoteResponse) message);
            case VOTE_RESPONSE -> onVoteResponse((VoteResponse) message);
            case TIMEOUT_NOW -> onTimeoutNow((TimeoutNow) message);
            case MATCHED_BY_ALL -> onMatchedByAll((MatchedByAll) message);
            case SNAPSHOT_OFFER -> onSnapshotOffer((SnapshotOffer) message);
            case INVITE -> {} // this replica is there already
            case PRE_VOTE, REQUEST_VOTE, REMOVED -> raft.ignore(message, "not handled by any role");
        }
    }
}

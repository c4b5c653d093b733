package io.flotilla.raft;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.MatchedByAll;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Message.VoteResponse;

/**
 * The behaviour and state of one role. State that outlives a role change is in {@link Raft}. Messages that arrive here
 * are of the current term, except for a granted {@link PreVoteResponse}.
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

    /** When the next {@link #onTick} is due; {@code Long.MAX_VALUE} for never. */
    abstract long deadlineNs();

    abstract void onTick();

    abstract void onReplicate(Replicate message);

    abstract void onHeartbeat(Heartbeat message);

    abstract void onSnapshotOffer(SnapshotOffer message);

    abstract void onRead(long readId, int callers);

    /** Reports the gauges that are specific to this role. */
    void reportGauges(GaugeSink gauges) {}

    void onReplicateAck(ReplicateAck message) {
        raft.ignore(message, "not the leader");
    }

    void onReplicateReject(ReplicateReject message) {
        raft.ignore(message, "not the leader");
    }

    void onHeartbeatResponse(HeartbeatResponse message) {
        raft.ignore(message, "not the leader");
    }

    /** Ignores a late response. */
    void onPreVoteResponse(PreVoteResponse message) {}

    /** Ignores a late response. */
    void onVoteResponse(VoteResponse message) {}

    /** Rejects the request, because this replica is not the leader. */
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

    /**
     * Ignores an input that only a leader handles. Notifies the observer, unless the engine sends this kind of input to
     * every replica.
     */
    void onInput(LocalInput input) {
        if (input instanceof LocalInput.Propose || input instanceof LocalInput.RangeRead) {
            raft.ignore(input, "not the leader");
        }
    }

    /** Called when {@link Raft#replicas} has changed. */
    void onMembership() {}

    /** Called when a write of entries, or of the term and vote, has become durable. */
    void onDurable() {}

    /** See {@link Support#reliesOnPulses}. */
    boolean reliesOnPulses() {
        return false;
    }

    /** True if {@link #flush} would do something. */
    boolean hasWork() {
        return false;
    }

    /** Does the work that was batched since the last update. */
    void flush() {}

    /** Frees buffers before the replica is suspended. */
    void shrink() {}

    /** Called when the role ends. Drops its pending reads. */
    void leave() {}

    /** The lowest index that another member may still need from this replica. */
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
            case INVITE -> {} // this replica is already started
            case PRE_VOTE, REQUEST_VOTE, REMOVED, LAG_REPORT -> raft.ignore(message, "not handled by any role");
        }
    }
}

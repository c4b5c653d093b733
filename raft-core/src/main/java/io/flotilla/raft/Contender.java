package io.flotilla.raft;

import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.SnapshotOffer;

/**
 * A candidate or pre-candidate. It knows no leader, and becomes a follower as soon as a leader of its term contacts
 * it.
 */
abstract class Contender extends Role {
    private final Tally tally;

    Contender(Raft raft) {
        super(raft);
        tally = new Tally(raft.replicas());
    }

    /** Sends a vote or pre-vote request to every voter. */
    abstract void requestVotes();

    final Tally tally() {
        return tally;
    }

    @Override
    final long deadlineNs() {
        return raft().timer().deadlineNs();
    }

    @Override
    final void onTick() {
        if (raft().timer().isExpired(raft().nowNs())) {
            raft().election().campaign(false);
        }
    }

    @Override
    final void onReplicate(Replicate message) {
        raft().becomeFollower(raft().term(), message.from());
        raft().role().onReplicate(message);
    }

    @Override
    final void onHeartbeat(Heartbeat message) {
        raft().becomeFollower(raft().term(), message.from());
        raft().role().onHeartbeat(message);
    }

    @Override
    final void onSnapshotOffer(SnapshotOffer message) {
        raft().becomeFollower(raft().term(), message.from());
        raft().role().onSnapshotOffer(message);
    }

    @Override
    final void onRead(long readId, int callers) {
        raft().update().dropRead(readId);
    }
}

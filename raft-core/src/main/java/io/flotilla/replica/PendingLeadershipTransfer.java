package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.model.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.TransferRequest;
import org.jspecify.annotations.Nullable;

/**
 * A caller's leadership transfer at a leader. It goes to {@link HandOver} once its target can serve, and the group
 * keeps writing until then. Owned by the step worker.
 */
final class PendingLeadershipTransfer {
    private final Replica replica;
    private final RaftNode raft;
    private final ReplicaServices services;
    private final TransferRequest request;

    /** The protocol time until which the transfer waits for its target. */
    private final long startByNs;

    private boolean started;

    PendingLeadershipTransfer(Replica replica, ReplicaServices services, TransferRequest request, long nowNs) {
        this.replica = replica;
        this.raft = replica.raft();
        this.services = services;
        this.request = request;
        this.startByNs = nowNs + replica.electionTimeoutNs();
    }

    /** Why the leader rejects the request at once; null if it does not. */
    @Nullable
    FlotillaException refusal(long nowNs) {
        long target = request.target();
        if (!raft.membership().voters().containsKey(target)) {
            return new FlotillaException.InvalidRequest("replica " + target + " is not a voter of group "
                    + replica.key().groupId() + "; voters are "
                    + raft.membership().voters());
        }
        if (services.isDraining(replica.hostOf(target))) {
            return new FlotillaException.Busy(
                    "host " + replica.hostOf(target) + " is draining and takes no leaderships; choose another voter");
        }
        return request.isOptional()
                        && (!replica.successors(nowNs).contains(target)
                                || replica.handOver().isPaused(target))
                ? new FlotillaException.Busy(replica.key() + " replica " + target + " cannot serve now")
                : null;
    }

    /** Starts the transfer if its target can serve. Returns false if the request has ended instead. */
    boolean advance(long nowNs) {
        if (started) {
            return true;
        }
        if (raft.role() != RoleKind.LEADER) {
            failWith("this replica is no longer the leader");
            return false;
        }
        if (replica.successors(nowNs).contains(request.target())) {
            started = true;
            replica.handOver()
                    .transferTo(
                            request.target(),
                            request.isOptional() ? HandOver.Cause.BETTER_VOTER : HandOver.Cause.REQUEST,
                            nowNs);
        } else if (nowNs - startByNs >= 0) {
            failWith(
                    "timed out, because that replica does not respond or is behind, or its state is damaged; try again when its host is ready");
            return false;
        }
        return true;
    }

    /**
     * Answers the caller with the result of the protocol's transfer. Returns false if that transfer was another one.
     */
    boolean end(Update.TransferEnded ended) {
        if (started && ended.success()) {
            services.runCallback(() -> request.answer(null));
        } else if (started) {
            failWith(ended.reason());
        }
        return started;
    }

    private void failWith(String reason) {
        fail(new FlotillaException.LeadershipLost(
                started && raft.hasSentTimeoutNow() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
                replica.key() + " transfer to " + request.target() + " failed: " + reason));
    }

    void fail(FlotillaException cause) {
        services.fail(request, cause);
    }

    /** The time until {@link #advance} gives up on its target; {@code Long.MAX_VALUE} once the transfer has begun. */
    long startInNs(long nowNs) {
        return started ? Long.MAX_VALUE : Math.max(0, startByNs - nowNs);
    }

    long deadlineNs() {
        return request.deadlineNs();
    }
}

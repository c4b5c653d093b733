package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.TransferRequest;
import org.jspecify.annotations.Nullable;

/**
 * A caller's leadership transfer at a leader. It goes to {@link HandOver} once its target can serve and the leader's
 * calls to other systems have ended. The group keeps writing until then. Owned by the step worker.
 *
 * <p>It waits for those calls for half of its timeout at most. A balancer's timeout is shorter than many calls, and a
 * busy group always has some. So a balancer gets {@code Busy} at that time, and its transfer continues without a
 * caller. That ends once a call turns out to be long, and the balancer then picks other groups.
 */
final class PendingLeadershipTransfer {
    private static final long POLL_CALLS_NS = 20_000_000L;

    private final Replica replica;
    private final RaftNode raft;
    private final ReplicaServices services;
    private final TransferRequest request;

    /** The protocol time until which the transfer waits for its target. */
    private long startByNs;

    /** Half of the request's timeout, on the clock of its deadline. */
    private final long awaitCallsUntilNs;

    private long deadlineNs;
    private boolean awaitsCalls;
    private boolean hasCaller = true;
    private boolean started;

    PendingLeadershipTransfer(Replica replica, ReplicaServices services, TransferRequest request, long nowNs) {
        this.replica = replica;
        this.raft = replica.raft();
        this.services = services;
        this.request = request;
        this.startByNs = nowNs + replica.electionTimeoutNs();
        this.deadlineNs = request.deadlineNs();
        this.awaitCallsUntilNs = services.nowNs() + (deadlineNs - services.nowNs()) / 2;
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
        if (services.peers().isDraining(replica.hostOf(target))) {
            return new FlotillaException.Busy(
                    "host " + replica.hostOf(target) + " is draining and takes no leaderships; choose another voter");
        }
        return request.isOptional()
                        && (!replica.successors(nowNs).contains(target)
                                || replica.handOver().isPaused(target))
                ? new FlotillaException.Busy(replica.key() + " replica " + target + " cannot serve now")
                : null;
    }

    /** Starts the transfer if nothing holds it up. Returns false if the request has ended instead. */
    boolean advance(long nowNs) {
        if (started) {
            return true;
        }
        if (raft.role() != RoleKind.LEADER) {
            failWith("this replica is no longer the leader");
            return false;
        }
        if (request.isOptional()
                && !request.isUrgent()
                && services.host().leaderCalls().get().hasLongCalls(replica.groupId())) {
            if (awaitsCalls) {
                var unused = services.host().leaderCalls().get().pause(replica.groupId(), 0, 0); // ends the pause
            }
            fail(new FlotillaException.Busy(replica.key() + " keeps its leadership, because its calls take long"));
            return false;
        }
        boolean canServe = replica.successors(nowNs).contains(request.target());
        awaitsCalls = canServe && mustAwaitCalls();
        if (awaitsCalls) {
            startByNs = nowNs + replica.electionTimeoutNs();
        } else if (canServe) {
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

    private boolean mustAwaitCalls() {
        long waitNs = request.isOptional() ? Long.MAX_VALUE : awaitCallsUntilNs - services.nowNs();
        if (!replica.handOver().pauseCalls(request.isUrgent() ? 0 : waitNs) || request.isUrgent()) {
            return false;
        } else if (services.nowNs() - awaitCallsUntilNs < 0) {
            return true;
        } else if (request.isOptional()) {
            fail(new FlotillaException.Busy(replica.key() + " hands over once its calls to other systems have ended"));
            hasCaller = false;
            deadlineNs = services.nowNs() + 3 * replica.electionTimeoutNs();
        }
        return request.isOptional();
    }

    /** Whether a new request replaces this one. A balancer's transfer that has not begun holds up no other kind. */
    boolean yieldsTo(TransferRequest other) {
        return awaitsCalls && request.isOptional() && (other.isUrgent() || !other.isOptional());
    }

    /**
     * Answers the caller with the result of the protocol's transfer. Returns false if that transfer was another one.
     */
    boolean end(Update.TransferEnded ended) {
        if (started && ended.success() && hasCaller) {
            services.runCallback(() -> request.answer(null));
        } else if (started && !ended.success()) {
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
        if (hasCaller) {
            services.fail(request, cause);
        }
    }

    /** The time until {@link #advance} is due; {@code Long.MAX_VALUE} once the transfer has begun. */
    long startInNs(long nowNs) {
        return started ? Long.MAX_VALUE : awaitsCalls ? POLL_CALLS_NS : Math.max(0, startByNs - nowNs);
    }

    /** Without a caller, the deadline follows the wait for the calls, and leaves time for the transfer itself. */
    long deadlineNs() {
        return deadlineNs;
    }
}

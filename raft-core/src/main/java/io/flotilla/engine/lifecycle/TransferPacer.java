package io.flotilla.engine.lifecycle;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Limits the leadership transfers that callers have in progress on a step worker. Each is an election, and thousands at once
 * would time out in the queues and leave their groups without a leader. The others wait in order. Owned by the step worker.
 */
public final class TransferPacer {
    private static final int MAX_WAITING = 65_536;
    /** Failing all requests at once would delay the worker's pulses. */
    private static final int TIMEOUTS_PER_POLL = 2048;

    private final ActiveReplicas groups;
    private final Timers timers;
    private final CallbackExecutor userCode;
    private final int maxRunning;
    private final Consumer<Request> place;
    private final List<Replica> running = new ArrayList<>();
    private final ArrayDeque<TransferRequest> waiting = new ArrayDeque<>();
    /** No waiting request has an earlier deadline. */
    private long earliestDeadlineNs = Long.MAX_VALUE;

    private int timeoutsLeft;

    /** @param place gets a request whose turn has come, because its replica may have changed */
    public TransferPacer(
            ActiveReplicas groups, Timers timers, CallbackExecutor userCode, int maxRunning, Consumer<Request> place) {
        this.groups = groups;
        this.timers = timers;
        this.userCode = userCode;
        this.maxRunning = maxRunning;
        this.place = place;
    }

    /** The requests that wait. */
    public int count() {
        return waiting.size();
    }

    /** Passes a request to its replica, now or when there is room. */
    public void start(Replica replica, TransferRequest request) {
        boolean elects = replica.raft().role() == RoleKind.LEADER
                && request.target() != replica.key().replicaId()
                && !replica.raft().isTransferring();
        if (elects && running.size() >= maxRunning && waiting.isEmpty()) {
            forgetFinished();
        }
        if (!elects || running.size() < maxRunning) {
            groups.guarded(replica, request, Replica::transfer);
            if (elects) {
                running.add(replica);
            }
        } else if (waiting.size() < MAX_WAITING) {
            waiting.add(request);
            earliestDeadlineNs = Math.min(earliestDeadlineNs, request.deadlineNs());
        } else {
            userCode.fail(
                    request, new FlotillaException.Busy(MAX_WAITING + " leadership transfers are waiting; back off"));
        }
    }

    private void forgetFinished() {
        running.removeIf(replica -> !replica.isActive() || !replica.raft().isTransferring());
    }

    /** Fails the requests that have timed out, and starts others. Call every few milliseconds while any wait. */
    public void poll() {
        forgetFinished();
        if (earliestDeadlineNs <= timers.nowNs()) {
            earliestDeadlineNs = Long.MAX_VALUE;
            timeoutsLeft = TIMEOUTS_PER_POLL;
            waiting.removeIf(this::failIfLate);
        }
        while (!waiting.isEmpty()
                && running.size() < maxRunning
                && waiting.element().deadlineNs() > timers.nowNs()) {
            place.accept(waiting.remove());
        }
    }

    private boolean failIfLate(TransferRequest request) {
        if (request.deadlineNs() > timers.nowNs() || timeoutsLeft-- <= 0) {
            earliestDeadlineNs = Math.min(earliestDeadlineNs, request.deadlineNs());
            return false;
        }
        userCode.fail(
                request,
                new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED,
                        "the leadership transfer of group " + request.groupId() + " timed out behind " + maxRunning
                                + " others; start fewer at once"));
        return true;
    }

    /** The worker has stopped. */
    public void end(FlotillaException cause) {
        waiting.forEach(request -> request.completeExceptionally(cause));
        waiting.clear();
    }
}

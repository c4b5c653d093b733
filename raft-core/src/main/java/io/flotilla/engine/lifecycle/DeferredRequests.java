package io.flotilla.engine.lifecycle;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.engine.routing.PendingForwards;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Timers;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.DelayRequest;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds requests whose replica is not active yet or whose group has no leader. They have had no effect, so they are
 * retried in arrival order until a leader is known or they time out. Requests for a disabled replica are rejected.
 * Owned by the step worker.
 */
public final class DeferredRequests {
    private static final int MAX_WAITING = 65_536;

    /** With more waiting groups than this, each retry takes the next ones in turn. */
    private static final int GROUPS_PER_RETRY = 256;

    /** @param limits the replica that a proposal waits for; null for other requests, or if there is none */
    private record Early(Request request, @Nullable ReplicaHandle limits) {
        void release() {
            if (request instanceof Proposal proposal) {
                proposal.release();
            }
        }
    }

    private final Lifecycle lifecycle;
    private final ActiveReplicas groups;
    private final CallbackExecutor userCode;
    private final Timers timers;
    /** Takes a proposal whose replica was removed or replaced, and which no longer counts against that one's limit. */
    private final Consumer<Proposal> reroute;
    /** By group; placed again at each look at the deadlines. */
    private final TreeMap<Long, ArrayDeque<Early>> waiting = new TreeMap<>();

    private int count;
    /** The last group that had its turn. */
    private long retriedGroup = Long.MIN_VALUE;
    /** No waiting request has an earlier deadline. */
    private long earliestDeadlineNs = Long.MAX_VALUE;

    /** Pauses between retries. All have the same length, so the first ends first. */
    private final ArrayDeque<DelayRequest> delays = new ArrayDeque<>();

    public DeferredRequests(
            Lifecycle lifecycle,
            ActiveReplicas groups,
            CallbackExecutor userCode,
            Timers timers,
            Consumer<Proposal> reroute) {
        this.reroute = reroute;
        this.lifecycle = lifecycle;
        this.groups = groups;
        this.userCode = userCode;
        this.timers = timers;
    }

    public boolean isEmpty() {
        return count == 0 && delays.isEmpty();
    }

    /** Completes {@code delay} at its deadline. */
    public void delay(DelayRequest delay) {
        if (delays.size() < MAX_WAITING) {
            delays.add(delay);
        } else {
            userCode.fail(
                    delay, new FlotillaException.Busy(MAX_WAITING + " requests are waiting for a retry; back off"));
        }
    }

    /** How many wait. */
    public int count() {
        return count;
    }

    /** Keeps a request that has just come behind those of its group that wait; false if none do. */
    public boolean queue(Request request) {
        return count > 0
                && waiting.containsKey(request.groupId())
                && !(request instanceof ReadRequest read && read.index() >= 0)
                && isPatient(request)
                && keep(new Early(request, limits(request)));
    }

    /** @param failed the replica that takes no part any more, or not yet; null if there is none */
    public void add(Request request, @Nullable Replica failed) {
        Control.Start start = lifecycle.early(request.groupId());
        String fault = failed != null ? failed.failure() : start == null ? null : start.quarantine();
        Early early = new Early(request, limits(request));
        if (failed != null && failed.handle().isRemoved() && request instanceof Proposal proposal) {
            early.release();
            reroute.accept(proposal);
            return;
        }
        FlotillaException refusal;
        if (failed != null && failed.handle().isDestroyed()) {
            refusal = new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, request.groupId());
        } else if (fault != null) {
            refusal = new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "the replica of group " + request.groupId() + " is disabled: " + fault, null);
        } else if (start == null && failed == null && !lifecycle.isExpected(request.groupId())) {
            refusal = new FlotillaException.UnknownGroup(request.groupId());
        } else if (!isPatient(request)) {
            refusal = new FlotillaException.NoLeader(request.groupId());
        } else if (keep(early)) {
            return;
        } else {
            refusal = new FlotillaException.Busy(
                    MAX_WAITING + " requests are already waiting for a replica to become active or for a leader");
        }
        early.release();
        userCode.fail(request, refusal);
    }

    /** Keeps a request that failed since nobody leads its group, or the leader cannot be reached, and that no longer counts against its limits; false if it does not wait. */
    public boolean holdBack(Request request, FlotillaException cause) {
        if (!PendingForwards.foundNoLeader(request, cause)
                || !isPatient(request)
                || request.deadlineNs() - timers.nowNs() <= 0) {
            return false;
        }
        ReplicaHandle limits = limits(request);
        if (request instanceof Proposal proposal && (limits == null || !proposal.chargeTo(limits.limit()))) {
            return false;
        }
        Early early = new Early(request, limits);
        boolean kept = keep(early);
        if (!kept) {
            early.release();
        }
        return kept;
    }

    private static boolean isPatient(Request request) {
        return request instanceof ReadRequest
                || request instanceof ReadyRequest
                || request instanceof MembershipRequest
                || request instanceof ReconfigureRequest
                || (request instanceof Proposal proposal && proposal.routing() == Routing.FORWARD)
                || (request instanceof TransferRequest transfer && !transfer.isForwarded());
    }

    private boolean keep(Early early) {
        if (count >= MAX_WAITING) {
            return false;
        }
        count++;
        earliestDeadlineNs = Math.min(earliestDeadlineNs, early.request.deadlineNs());
        waiting.computeIfAbsent(early.request.groupId(), group -> new ArrayDeque<>())
                .addLast(early);
        return true;
    }

    private @Nullable ReplicaHandle limits(Request request) {
        if (!(request instanceof Proposal)) {
            return null;
        }
        Replica replica = groups.find(request.groupId());
        if (replica != null) {
            return replica.handle();
        }
        Control.Start start = lifecycle.early(request.groupId());
        return start == null ? null : start.handle();
    }

    /** Looks again at those that wait: {@code place} gets them, unless their deadline has passed. */
    public void retry(long nowNs, Consumer<Request> place) {
        while (!delays.isEmpty() && delays.getFirst().deadlineNs() - nowNs <= 0) {
            DelayRequest due = delays.remove();
            userCode.run(() -> due.answer(null));
        }
        if (count == 0) {
            return;
        }
        for (Early early : waiting.size() <= GROUPS_PER_RETRY ? takeAll() : takeDue(nowNs)) {
            Request request = early.request;
            if (request.deadlineNs() - nowNs <= 0) {
                early.release();
                userCode.fail(request, late(request));
            } else if (early.limits == limits(request)) {
                place.accept(request);
            } else if (request instanceof Proposal proposal
                    && (early.limits == null
                            || early.limits.isRemoved()
                            || limits(request) != null
                            || lifecycle.isExpected(request.groupId()))) {
                early.release();
                reroute.accept(proposal);
            } else { // the replica was stopped
                early.release();
                userCode.fail(request, new FlotillaException.NoLeader(request.groupId()));
            }
        }
    }

    private static FlotillaException late(Request request) {
        return request instanceof ReadyRequest
                ? new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED, "group " + request.groupId() + " is not active on this host yet")
                : new FlotillaException.NoLeader(request.groupId());
    }

    /** Takes the requests of the groups whose turn it is, and of those with a request that has timed out. */
    private List<Early> takeDue(long nowNs) {
        List<Early> due = new ArrayList<>();
        for (int i = 0; i < GROUPS_PER_RETRY; i++) {
            Long next = waiting.higherKey(retriedGroup);
            retriedGroup = next != null ? next : waiting.firstKey();
            due.addAll(Objects.requireNonNull(waiting.remove(retriedGroup)));
        }
        if (earliestDeadlineNs <= nowNs) {
            earliestDeadlineNs = Long.MAX_VALUE;
            for (Iterator<ArrayDeque<Early>> all = waiting.values().iterator(); all.hasNext(); ) {
                ArrayDeque<Early> ofGroup = all.next();
                long deadlineNs = Long.MAX_VALUE;
                for (Early early : ofGroup) {
                    deadlineNs = Math.min(deadlineNs, early.request.deadlineNs());
                }
                if (deadlineNs <= nowNs) {
                    due.addAll(ofGroup);
                    all.remove();
                } else {
                    earliestDeadlineNs = Math.min(earliestDeadlineNs, deadlineNs);
                }
            }
        }
        count -= due.size();
        return due;
    }

    private List<Early> takeAll() {
        earliestDeadlineNs = Long.MAX_VALUE;
        List<Early> all = new ArrayList<>(count);
        waiting.values().forEach(all::addAll);
        waiting.clear();
        count = 0;
        return all;
    }

    /** No turn will come any more. */
    public void end(FlotillaException cause) {
        delays.forEach(delay -> delay.completeExceptionally(cause));
        delays.clear();
        takeAll().forEach(early -> early.request.future().completeExceptionally(cause));
    }
}

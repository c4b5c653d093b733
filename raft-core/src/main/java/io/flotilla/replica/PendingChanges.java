package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FeatureRequest;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.Request;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The membership reads and changes that wait at one replica. Each first passes a {@link CommitBarrier}, so that it sees
 * every earlier change. Changes are then submitted in the order of their calls. Owned by the step worker.
 *
 * <p>The calls advance whenever the replica has had an input. A timer is needed only for a deadline, and to repeat a
 * message that may be lost.
 */
final class PendingChanges {
    private static final int MAX_CALLS = 1024;

    /** {@code change} is null unless the request is a {@link ReconfigureRequest}. */
    private record Call(
            Request request,
            CommitBarrier barrier,
            @Nullable PendingChange change) {}

    private final Replica replica;
    private final PendingReads reads;
    private final ReplicaServices services;
    private final List<Call> calls = new ArrayList<>(0);

    /** The protocol time at which a call repeats a message; {@code Long.MAX_VALUE} for never. */
    private long retryAtNs = Long.MAX_VALUE;
    /** The commit index that the last {@link #advance} has seen; -1 if a read index has arrived since. */
    private long seenCommitIndex;

    PendingChanges(Replica replica, PendingReads reads, ReplicaServices services) {
        this.replica = replica;
        this.reads = reads;
        this.services = services;
    }

    boolean isEmpty() {
        return calls.isEmpty();
    }

    /** Whether every call is a change that the group has accepted, so that only a new entry can complete it. */
    boolean areAllAccepted() {
        for (int i = 0; i < calls.size(); i++) {
            PendingChange change = calls.get(i).change;
            if (change == null || !change.isAccepted()) {
                return false;
            }
        }
        return calls.isEmpty() || seenCommitIndex == replica.raft().commitIndex();
    }

    /** The time until {@link #advance} has work without another input; {@code Long.MAX_VALUE} for never. */
    long retryInNs(long protocolNowNs) {
        if (calls.isEmpty()) {
            return Long.MAX_VALUE;
        }
        // A group with one voter answers and commits within the iteration of the request.
        return seenCommitIndex != replica.raft().commitIndex()
                ? 0
                : retryAtNs == Long.MAX_VALUE ? retryAtNs : Math.max(0, retryAtNs - protocolNowNs);
    }

    /** {@code Long.MAX_VALUE} if no call waits. */
    long nextDeadlineNs() {
        long next = Long.MAX_VALUE;
        for (int i = 0; i < calls.size(); i++) {
            next = Math.min(next, calls.get(i).request.deadlineNs());
        }
        return next;
    }

    /**
     * Adds a {@link MembershipRequest}, a {@link FeatureRequest} or a {@link ReconfigureRequest}. Also accepts a
     * session's {@link Proposal} that was not appended because the group seems to have no sessions.
     */
    void add(Request request) {
        if (calls.size() >= MAX_CALLS) {
            services.fail(
                    request,
                    new FlotillaException.Busy(
                            replica.key() + " already has " + MAX_CALLS + " pending membership calls; retry later"));
            return;
        }
        PendingChange change =
                request instanceof ReconfigureRequest edit ? new PendingChange(edit, replica, services) : null;
        calls.add(new Call(request, new CommitBarrier(), change));
    }

    void onReadIndex(long readId, long index) {
        seenCommitIndex = -1;
        for (int i = 0; i < calls.size(); i++) {
            calls.get(i).barrier.onReadIndex(readId, index);
        }
    }

    /** Advances all calls. {@code nowNs} is protocol time. */
    void advance(long nowNs) {
        seenCommitIndex = replica.raft().commitIndex();
        boolean earlierChangeWaits = false;
        for (Iterator<Call> all = calls.iterator(); all.hasNext(); ) {
            Call call = all.next();
            boolean current = call.barrier.poll(replica.raft(), reads, nowNs);
            if (call.change != null) {
                if (current && !earlierChangeWaits && call.change.advance(nowNs)) {
                    all.remove();
                } else {
                    earlierChangeWaits |= !call.change.isAccepted();
                }
            } else if (call.request instanceof FeatureRequest feature) {
                if (current && FeatureChange.advance(feature, replica.raft(), services.peers(), services, nowNs)) {
                    all.remove();
                }
            } else if (current && call.request instanceof MembershipRequest read) {
                MembershipEntry committed = replica.raft().committedMembership();
                all.remove();
                services.runCallback(() -> read.answer(committed));
            } else if (current && call.request instanceof Proposal proposal) {
                FlotillaException refusal = sessionRefusal(proposal, nowNs);
                if (refusal != null) {
                    all.remove();
                    services.fail(proposal, refusal);
                }
            }
        }
        retryAtNs = Long.MAX_VALUE;
        for (Call call : calls) {
            retryAtNs = Math.min(retryAtNs, call.barrier.retryAtNs(replica.raft()));
            retryAtNs = call.change == null ? retryAtNs : Math.min(retryAtNs, call.change.retryAtNs());
        }
    }

    /**
     * The error for a withheld session proposal, once its {@link CommitBarrier} is reached. By then the log shows
     * whether the group has sessions, because a session is opened before its commands are proposed. If the group has
     * sessions, {@code NoLeader} makes the proposal retry. Null for an opening that waits to record the feature.
     */
    private @Nullable FlotillaException sessionRefusal(Proposal proposal, long nowNs) {
        RaftNode raft = replica.raft();
        long groupId = replica.key().groupId();
        boolean records = proposal.opensSession() && raft.role() == RoleKind.LEADER;
        if (records && !raft.membership().features().supports(GroupFeatures.SESSIONS)) {
            FeatureChange.tryRecord(GroupFeatures.SESSIONS, raft, nowNs);
        }
        if (raft.membership().features().supports(GroupFeatures.SESSIONS) || (proposal.opensSession() && !records)) {
            return new FlotillaException.NoLeader(groupId);
        }
        return records
                ? null
                : new FlotillaException.SessionExpired(
                        Outcome.UNKNOWN, "group " + groupId + " has no sessions; open a new one");
    }

    void onRemoved() {
        calls.removeIf(call -> call.change != null && call.change.onRemoved());
        if (!replica.handle().isDestroyed()) {
            // Unstarted requests had no effect, so they can be routed to the next leader.
            takeUnstarted()
                    .forEach(request -> services.fail(request, new FlotillaException.NoLeader(request.groupId())));
        }
    }

    void checkDeadlines(long nowNs) {
        for (Call call : take(each -> each.request.deadlineNs() - nowNs <= 0)) {
            services.fail(
                    call.request,
                    call.change != null
                            ? call.change.timeoutError()
                            : new FlotillaException.DeadlineExceeded(
                                    call.request instanceof FeatureRequest ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
                                    replica.key() + " no quorum confirmed the membership before the deadline"));
        }
    }

    /** Removes and returns the requests that have had no effect yet. */
    List<Request> takeUnstarted() {
        return take(call -> call.change == null ? call.request instanceof MembershipRequest : !call.change.hasStarted())
                .stream()
                .map(Call::request)
                .toList();
    }

    void fail(FlotillaException cause) {
        take(call -> true).forEach(call -> services.fail(call.request, cause));
    }

    /**
     * Fails the withheld session proposals with {@code NoLeader}, so that they are retried on the successor of this
     * replica.
     */
    void retryProposals() {
        take(call -> call.request instanceof Proposal)
                .forEach(call -> services.fail(call.request, new FlotillaException.NoLeader(call.request.groupId())));
    }

    private List<Call> take(Predicate<Call> which) {
        if (calls.isEmpty()) {
            return List.of();
        }
        List<Call> taken = calls.stream().filter(which).toList();
        calls.removeIf(which);
        return taken;
    }
}

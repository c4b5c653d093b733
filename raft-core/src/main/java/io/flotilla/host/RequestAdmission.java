package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.Limits;
import io.flotilla.engine.Engine;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEdit;
import io.flotilla.replica.MembershipTargets;
import io.flotilla.replica.ProposalBatcher;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.Request;
import io.flotilla.request.TimedRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Checks requests against the host's state and limits, and queues them for their step worker. Thread safe. */
public final class RequestAdmission {
    private final String hostId;
    private final Engine engine;
    private final ReplicaLifecycle lifecycle;
    private final ReplicaRegistry replicas;

    public RequestAdmission(String hostId, Engine engine, ReplicaLifecycle lifecycle, ReplicaRegistry replicas) {
        this.hostId = hostId;
        this.engine = engine;
        this.lifecycle = lifecycle;
        this.replicas = replicas;
    }

    /** Proposes a copy of {@code payload}, or if that is null, of a range of {@code buffer}. */
    public CompletableFuture<ProposalResult> propose(
            long groupId,
            int length,
            byte @Nullable [] payload,
            @Nullable DirectBuffer buffer,
            int offset,
            Duration timeout,
            Routing routing) {
        if (length > Limits.MAX_PAYLOAD_BYTES) {
            return CompletableFuture.failedFuture(
                    new FlotillaException.PayloadTooBig(length, Limits.MAX_PAYLOAD_BYTES));
        }
        long timeoutNs = Request.timeoutNs(timeout);
        ReplicaHandle handle = replicas.member(groupId);
        FlotillaException refusal = refusal(timeout);
        if (refusal == null && handle == null && routing == Routing.LOCAL_ONLY) {
            refusal = new FlotillaException.UnknownGroup(groupId);
        }
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        if (handle == null) {
            Proposal distant = new Proposal(groupId, copy(length, payload, buffer, offset), timeoutNs, routing);
            if (!engine.offerDistant(distant)) {
                distant.completeExceptionally(new FlotillaException.Busy(
                        "too many proposals are in flight for groups that have no replica on this host; back off"));
            }
            return distant;
        }
        if (engine.isStoreFull()) {
            return CompletableFuture.failedFuture(
                    new FlotillaException.Busy("the disk of this host's log store is full; free disk space"));
        }
        if (!handle.admit(ProposalBatcher.weight(length))) {
            return CompletableFuture.failedFuture(handle.busy());
        }
        Proposal proposal = new Proposal(groupId, copy(length, payload, buffer, offset), timeoutNs, routing);
        if (!engine.worker(handle.worker()).offer(proposal)) {
            handle.release(ProposalBatcher.weight(length));
            proposal.completeExceptionally(inboxFull());
        }
        return proposal;
    }

    private static byte[] copy(int length, byte @Nullable [] payload, @Nullable DirectBuffer buffer, int offset) {
        byte[] copy = new byte[length];
        if (payload != null) {
            System.arraycopy(payload, 0, copy, 0, length);
        } else if (buffer != null) {
            buffer.getBytes(offset, copy);
        }
        return copy;
    }

    /** Passes a request to the local replica of its group. */
    public <T extends @Nullable Object> CompletableFuture<T> submit(TimedRequest<T> request, Duration timeout) {
        FlotillaException refusal = refusal(timeout);
        long groupId = request.groupId();
        if (refusal == null && !lifecycle.isLocal(groupId)) {
            refusal = new FlotillaException.UnknownGroup(groupId);
        }
        if (refusal != null) {
            request.completeExceptionally(refusal);
        } else if (!engine.worker(engine.workerOf(groupId)).offer(request)) {
            request.completeExceptionally(inboxFull());
        }
        return request;
    }

    private @Nullable FlotillaException refusal(Duration timeout) {
        if (lifecycle.isClosed()) {
            return new FlotillaException.Stopped(Outcome.NOT_APPLIED, "host " + hostId + " is closed");
        }
        String failure = engine.failure();
        if (failure != null) {
            return ReplicaStarter.takesNoPart(hostId, failure);
        }
        if (timeout.isNegative() || timeout.isZero()) {
            return new FlotillaException.DeadlineExceeded(
                    Outcome.NOT_APPLIED, "the timeout " + timeout + " has already expired; it must be positive");
        }
        return null;
    }

    private static FlotillaException inboxFull() {
        return new FlotillaException.Busy("the request queue of the group's step worker is full; back off");
    }

    /** Submits a membership change, unless the hosts that it names are invalid. */
    public CompletableFuture<Membership> change(long groupId, MembershipEdit edit, Duration timeout) {
        String problem = null;
        if (edit instanceof MembershipEdit.Replace replace) {
            problem = MembershipTargets.problem(replace.target());
        } else if (edit instanceof MembershipEdit.OneHost one && one.spec() != null) {
            problem = MembershipTargets.problem(Collections.singletonMap(one.hostId(), one.spec()));
        }
        return problem != null
                ? CompletableFuture.failedFuture(MembershipTargets.invalid(groupId, problem))
                : submit(new ReconfigureRequest(groupId, edit, Request.timeoutNs(timeout)), timeout);
    }

    /**
     * Throws if {@code otherHost} is evidently not a member, because released programs expect that error to be thrown. A
     * replica that may have missed the addition of that host leaves the decision to the leader.
     */
    public void requirePossibleMember(ReplicaHandle handle, String otherHost) {
        ReplicaStatus status = handle.status();
        if (status.isReady()
                && !status.membership().hasHost(otherHost)
                && (status.leader().hostId().equals(hostId)
                        || !engine.addresses().addresses().containsKey(otherHost))) {
            throw MembershipTargets.notAMember(handle.config().groupId(), otherHost, status.membership());
        }
    }

    /** Returns the local replica of a group, or throws if there is none or it was removed. */
    public ReplicaHandle member(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        if (handle == null) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return handle;
    }
}

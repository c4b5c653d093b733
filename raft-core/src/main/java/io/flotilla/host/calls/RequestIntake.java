package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.Limits;
import io.flotilla.engine.Engine;
import io.flotilla.engine.flow.Timings;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.host.replicas.ReplicaStarter;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.replica.MembershipTargets;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.DelayRequest;
import io.flotilla.request.FencedProposal;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.Measurements;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.RoutedRequest;
import io.flotilla.request.TimedRequest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Checks requests against the host's state and limits, and queues them for their step worker. Thread safe. */
public final class RequestIntake implements RequestPort {
    private final String hostId;
    private final Engine engine;
    private final ReplicaLifecycle lifecycle;
    private final LocalReplicas replicas;

    public RequestIntake(String hostId, Engine engine, ReplicaLifecycle lifecycle, LocalReplicas replicas) {
        this.hostId = hostId;
        this.engine = engine;
        this.lifecycle = lifecycle;
        this.replicas = replicas;
    }

    /** Proposes a copy of {@code payload}. If {@code payload} is null, copies a range of {@code buffer} instead. */
    public CompletableFuture<ProposalResult> propose(
            long groupId,
            int length,
            byte @Nullable [] payload,
            @Nullable DirectBuffer buffer,
            int offset,
            Duration timeout,
            Routing routing) {
        if (length > limits().maxBytes()) {
            return refuse(MessageLimits.tooBig(length, limits().maxBytes()));
        }
        byte[] copy;
        try {
            copy = RequestPort.isLarge(length)
                    ? copyLarge(groupId, length, () -> copy(length, payload, buffer, offset))
                    : copy(length, payload, buffer, offset);
        } catch (FlotillaException e) {
            return refuse(e);
        }
        return countAndOffer(new Proposal(groupId, EntryKind.COMMAND, copy, Request.timeoutNs(timeout), routing, 0));
    }

    /** Makes a replica apply the entries that it has deferred. Call after its subscription listener is set. */
    public void onSubscribed(ReplicaHandle replica) {
        engine.workers()
                .get(replica.worker())
                .submit(new Control.Subscribed(replica.key().groupId()));
    }

    private Proposal countAndOffer(Proposal proposal) {
        metrics().countWhenDone(HostMetrics.Operation.PROPOSAL, proposal);
        offer(proposal);
        return proposal;
    }

    /** Proposes a copy of {@code payload} if the local replica is the leader of {@code term}. */
    public CompletableFuture<ProposalResult> proposeInTerm(long groupId, long term, byte[] payload, Duration timeout) {
        if (payload.length > limits().maxBytes()) {
            return refuse(MessageLimits.tooBig(payload.length, limits().maxBytes()));
        }
        if (term < 1) {
            return refuse(new FlotillaException.InvalidRequest(
                    "the expected term is " + term + ", but terms start at 1; pass the term from onLeaderStart"));
        }
        byte[] copy;
        try {
            copy = copyOf(groupId, payload);
        } catch (FlotillaException e) {
            return refuse(e);
        }
        return countAndOffer(new FencedProposal(groupId, term, EntryKind.COMMAND, copy, Request.timeoutNs(timeout), 0));
    }

    @Override
    public FlotillaException busyError(long groupId, long bytes) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle == null ? RoutingErrors.remoteLimitReached() : handle.busyError(bytes);
    }

    private CompletableFuture<ProposalResult> refuse(FlotillaException cause) {
        return metrics().countRefusal(HostMetrics.Operation.PROPOSAL, cause);
    }

    @Override
    public @Nullable FlotillaException tryOffer(RoutedRequest<?> request) {
        FlotillaException refusal = refusal(request.timeoutNs());
        if (refusal == null
                && request instanceof Proposal proposal
                && proposal.commandLength() > limits().maxSessionBytes()) {
            // The command was prepared on a host with a higher limit.
            refusal = MessageLimits.tooBig(proposal.commandLength(), limits().maxSessionBytes());
        }
        refusal = refusal != null ? refusal : acquirePermit(request);
        if (refusal != null) {
            return refusal;
        }
        if (request instanceof Proposal proposal) {
            proposal.setSubmittedNs(Objects.requireNonNull(proposal.permit()).submissionNs(metrics()));
        }
        return engine.workers().of(request.groupId()).offer(request) ? null : Inbox.queueFullError();
    }

    /** Acquires the request's memory permit. Returns null on success, and otherwise the error. */
    private @Nullable FlotillaException acquirePermit(RoutedRequest<?> request) {
        boolean forGroup = !(request instanceof HostCallRequest);
        ReplicaHandle handle = forGroup ? replicas.member(request.groupId()) : null;
        if (handle == null) {
            if (forGroup && request.routing() == Routing.LOCAL_ONLY) {
                return noReplica(request.groupId());
            }
            MemoryLimit limit = forGroup
                    ? engine.memory().remoteGroup(request.groupId())
                    : engine.memory().hostCalls();
            return request.acquirePermit(limit) ? null : RoutingErrors.remoteLimitReached();
        }
        if (engine.health().isStoreFull()) {
            return new FlotillaException.Busy("the disk of this host's log store is full; free some space");
        }
        return request.acquirePermit(handle.limit()) ? null : handle.busyError(request.weight());
    }

    @Override
    public MemoryLimit limitOf(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle == null ? engine.memory().remoteGroup(groupId) : handle.limit();
    }

    @Override
    public MemoryLimit waitingCalls() {
        return engine.memory().waitingCalls();
    }

    @Override
    public int maxPacedCalls() {
        return engine.network().links().callsAtOnce(engine.limits().pacedRounds());
    }

    private void enqueue(Request request) {
        if (!engine.workers().of(request.groupId()).offer(request)) {
            request.reject(Inbox.queueFullError());
        }
    }

    @Override
    public void delay(long groupId, long delayNs, CallerFuture.Observer<@Nullable Void> then) {
        DelayRequest delay = new DelayRequest(groupId, delayNs);
        delay.observe(then);
        enqueue(delay);
    }

    @Override
    public void runCallback(Runnable task) {
        engine.threads().runCallback(task);
    }

    @Override
    public int headroom(int commandLength) {
        return commandLength >= EntryBlockBuilder.OWN_BLOCK_BYTES && commandLength <= Limits.MAX_SESSION_PAYLOAD_BYTES
                ? EntryBlockBuilder.HEADROOM
                : 0;
    }

    @Override
    public MessageLimits limits() {
        return engine.messageLimits();
    }

    public Timings timings() {
        return engine.network().links().timings();
    }

    /** The timeout of a request to a host that may never answer. */
    public Duration attemptTimeout() {
        return Duration.ofNanos(timings().attemptTimeoutNs());
    }

    @Override
    public long attemptTimeoutNs() {
        return timings().attemptTimeoutNs();
    }

    @Override
    public boolean canRoute(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return isOperating()
                && (handle == null
                        || !handle.status().hasFailed()
                        || handle.status().isQuarantined());
    }

    /** Whether the group has a replica here that knows no leader. */
    public boolean isLeaderless(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle != null && handle.leader().replicaId() == 0;
    }

    /** The membership that the group's local replica knows; null if there is no such replica. */
    public @Nullable Membership localMembership(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle == null ? null : handle.status().membership();
    }

    private boolean isOperating() {
        return !lifecycle.isClosed() && engine.health().failure() == null;
    }

    /** Whether this host has a full replica of the group that can answer reads, or waits to join it. */
    public boolean hasData(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle == null
                ? lifecycle.slots.isLocal(groupId)
                : !handle.isWitness()
                        && !handle.awaitsUpgrade()
                        && !handle.isDivergent()
                        && !handle.status().isQuarantined();
    }

    /** Whether the group has an active voter on this host. */
    public boolean hasActiveVoter(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle != null
                && handle.status().isActive()
                && !handle.isDivergent()
                && handle.membership().voters().containsKey(handle.config().replicaId());
    }

    @Override
    public long nowNs() {
        return engine.network().clock().nanoTime();
    }

    @Override
    public Measurements metrics() {
        return engine.metrics();
    }

    private static byte[] copy(int length, byte @Nullable [] payload, @Nullable DirectBuffer buffer, int offset) {
        if (payload != null) {
            return Arrays.copyOf(payload, length); // unlike a new array, this is not zeroed first
        }
        byte[] copy = new byte[length];
        if (buffer != null) {
            buffer.getBytes(offset, copy);
        }
        return copy;
    }

    /** Passes a request to the local replica of its group. */
    public <T extends @Nullable Object> CompletableFuture<T> submit(TimedRequest<T> request) {
        FlotillaException refusal = refusal(request.timeoutNs());
        if (refusal == null && !lifecycle.slots.isLocal(request.groupId())) {
            refusal = noReplica(request.groupId());
        }
        if (refusal != null) {
            request.reject(refusal);
        } else {
            enqueue(request);
        }
        return request;
    }

    @Override
    public @Nullable FlotillaException refusal(long timeoutNs) {
        if (lifecycle.isClosed()) {
            return new FlotillaException.Stopped(Outcome.NOT_APPLIED, "host " + hostId + " is closed");
        }
        String failure = engine.health().failure();
        if (failure != null) {
            return ReplicaStarter.hostDisabledError(hostId, failure);
        }
        return timeoutNs > 0
                ? null
                : new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED, "the timeout has already passed; it must be positive");
    }

    /**
     * Throws if {@code otherHost} is evidently not a member. A replica that may have missed the addition of that host
     * leaves the decision to the leader.
     */
    public void requirePossibleMember(long groupId, String otherHost) {
        ReplicaHandle handle = replicas.member(groupId);
        if (handle == null) {
            return;
        }
        ReplicaStatus status = handle.status();
        if (status.isReady()
                && !status.membership().hasHost(otherHost)
                && (status.leader().hostId().equals(hostId)
                        || !engine.network().addresses().addresses().containsKey(otherHost))) {
            throw MembershipTargets.notAMember(handle.config().groupId(), otherHost, status.membership());
        }
    }

    @Override
    public String timeoutRemedy(long groupId) {
        List<String> silent = replicas.member(groupId) != null
                ? List.of()
                : engine.network().links().hosts().stream()
                        .filter(engine.network().links()::hasNotAnswered)
                        .toList();
        return silent.isEmpty()
                ? "check that it has a leader and a quorum"
                : "hosts " + silent + " have accepted a connection, but sent nothing; "
                        + engine.network().addresses().describeDialBack();
    }

    /** Returns the local replica of a group, or throws if there is none or it was removed. */
    public ReplicaHandle requireMember(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        if (handle == null) {
            throw noReplica(groupId);
        }
        return handle;
    }

    /** As {@link #requireMember}, but also throws if the replica is a witness or holds the data of a second cluster. */
    public ReplicaHandle requireFullReplica(long groupId) {
        lifecycle.requireOpen();
        ReplicaHandle handle = requireMember(groupId);
        if (handle.isWitness()) {
            throw new FlotillaException.WitnessReplica(groupId);
        }
        if (engine.health().isSplitBrain()) {
            throw ReplicaStarter.hostDisabledError(
                    hostId, String.valueOf(engine.health().failure()));
        }
        return handle;
    }

    private FlotillaException noReplica(long groupId) {
        return engine.destroyedGroups().contains(groupId)
                ? new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId)
                : new FlotillaException.UnknownGroup(groupId);
    }
}

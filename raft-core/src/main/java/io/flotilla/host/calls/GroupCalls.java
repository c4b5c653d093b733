package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.LeaderInfo;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.codec.GroupCall;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.host.calls.RetriedRequest.Effect;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.HostIds;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.replica.MembershipTargets;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.Futures;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.RandomSource;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Calls that work on any host: they use the local replica if there is one, and otherwise the leader's. Thread safe. */
public final class GroupCalls implements SessionOpener {
    private final RequestIntake requests;
    private final UnfinishedCalls changesOnLeader = new UnfinishedCalls();
    private final LocalReplicas replicas;
    /** The source of random tokens. Guarded by its own monitor. */
    private final RandomSource tokens;

    public GroupCalls(RequestIntake requests, LocalReplicas replicas, long seed) {
        this.requests = requests;
        this.replicas = replicas;
        this.tokens = new SplitMixRandom(seed);
    }

    /** Reads at {@code index}; see {@link ReadRequest#index}. */
    public CompletableFuture<@Nullable Object> read(long groupId, Object query, long index, Duration timeout) {
        Objects.requireNonNull(query, "query");
        if (index < 0 && query instanceof byte[] bytes && !requests.hasData(groupId)) {
            return readOnLeader(groupId, bytes, index == ReadRequest.LEASE, timeout);
        }
        long timeoutNs = Request.timeoutNs(timeout);
        ReadRequest read = index < 0 && query instanceof byte[] bytes
                ? new LocalRead(this, requests, groupId, bytes, index, timeoutNs)
                : new ReadRequest(groupId, query, index, timeoutNs);
        requests.metrics().countWhenDone(HostMetrics.Operation.READ, read);
        return requests.submit(read);
    }

    public CompletableFuture<@Nullable Object> readOnLeader(
            long groupId, byte[] query, boolean lease, Duration timeout) {
        if (query.length > requests.limits().maxBytes()) {
            return requests.metrics()
                    .countRefusal(
                            HostMetrics.Operation.READ,
                            MessageLimits.tooBig(query.length, requests.limits().maxBytes()));
        }
        CancellingFuture<@Nullable Object> answer = new CancellingFuture<>();
        requests.metrics().countWhenDone(HostMetrics.Operation.READ, answer);
        CompletableFuture<byte @Nullable []> sent = query(groupId, query, lease, timeout);
        answer.setStep(sent);
        return Futures.relay(sent.thenApply(bytes -> bytes), answer);
    }

    /** Reads on the leader, without counting the read in the metrics. */
    public CompletableFuture<byte @Nullable []> query(long groupId, byte[] query, boolean lease, Duration timeout) {
        return callWithRetries(groupId, new GroupCall.Query(query.clone(), lease), Effect.READ_ONLY, timeout);
    }

    public long nextToken() {
        synchronized (tokens) {
            return tokens.nextLong();
        }
    }

    public CompletableFuture<LeaderInfo> findLeader(long groupId, Duration timeout) {
        return callWithRetries(groupId, new GroupCall.FindLeader(), Effect.READ_ONLY, timeout);
    }

    public CompletableFuture<MembershipEntry> membership(long groupId, Duration timeout) {
        ReplicaHandle local = servingReplica(groupId);
        if (local == null) {
            return membershipOnLeader(groupId, timeout);
        }
        long deadlineNs = requests.nowNs() + Request.timeoutNs(timeout);
        CompletableFuture<MembershipEntry> result = requests.submit(
                        new MembershipRequest(groupId, Request.timeoutNs(timeout)))
                .exceptionallyCompose(cause -> local.isRemoved() && !local.isDestroyed()
                        ? membershipOnLeader(groupId, Duration.ofNanos(deadlineNs - requests.nowNs()))
                        : CompletableFuture.failedFuture(cause));
        return Futures.relay(result, new CallerFuture<>());
    }

    /** Reads the membership on the leader's host, even if this host has a replica. */
    public CompletableFuture<MembershipEntry> membershipOnLeader(long groupId, Duration timeout) {
        return callWithRetries(groupId, new GroupCall.ReadMembership(), Effect.READ_ONLY, timeout);
    }

    /** Submits a membership change, unless the hosts that it names are invalid. */
    public CompletableFuture<Membership> changeMembership(long groupId, MembershipEdit edit, Duration timeout) {
        boolean local = servingReplica(groupId) != null;
        String problem = null;
        boolean witnesses = false;
        if (edit instanceof MembershipEdit.Replace replace) {
            problem = MembershipTargets.problem(replace.target());
            witnesses = replace.target().values().stream().anyMatch(spec -> spec.role() == MemberRole.WITNESS);
        } else if (edit instanceof MembershipEdit.OneHost one && (one.spec() != null || !local)) {
            problem = MembershipTargets.hostProblem(
                    one.hostId(), one.spec() == null ? "" : one.spec().address());
            witnesses = one.spec() != null && one.spec().role() == MemberRole.WITNESS;
        }
        if (problem != null) {
            return CompletableFuture.failedFuture(MembershipTargets.invalid(groupId, problem));
        }
        // Only the leader can record that the members support witnesses.
        // A later change takes the same path, so that it does not pass that one.
        if (local
                && !(witnesses && !usesFeature(groupId, GroupFeatures.WITNESSES))
                && !changesOnLeader.contains(groupId)) {
            return requests.submit(new ReconfigureRequest(groupId, edit, Request.timeoutNs(timeout)));
        }
        return changesOnLeader.add(groupId, changeOnLeader(groupId, edit, timeout));
    }

    /** Submits a valid membership change on the leader's host, even if this host has a replica. */
    public CompletableFuture<Membership> changeOnLeader(long groupId, MembershipEdit edit, Duration timeout) {
        return callOnce(groupId, new GroupCall.Change(edit), timeout);
    }

    public CompletableFuture<@Nullable Void> transfer(long groupId, long replicaId, Duration timeout) {
        return servingReplica(groupId) != null
                ? requests.submit(new TransferRequest(groupId, replicaId, Request.timeoutNs(timeout), false))
                : callOnce(groupId, new GroupCall.Transfer(replicaId, ""), timeout);
    }

    public CompletableFuture<@Nullable Void> transfer(long groupId, String hostId, Duration timeout) {
        String problem = HostIds.problem(hostId);
        if (problem != null) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(problem));
        }
        ReplicaHandle handle = replicas.member(groupId);
        long voter = handle == null ? 0 : voterOn(handle.membership(), hostId);
        // A lagging replica may not know the voter yet, so the leader decides.
        return voter != 0
                ? transfer(groupId, voter, timeout)
                : callOnce(groupId, new GroupCall.Transfer(0, hostId), timeout);
    }

    /**
     * Transfers leadership for balancing, but only if the target answers the leader. An unresponsive target thus
     * blocks no writes.
     */
    public CompletableFuture<@Nullable Void> transferIfResponsive(long groupId, String hostId, Duration timeout) {
        return callOnce(groupId, new GroupCall.Transfer(GroupCall.Transfer.IF_RESPONSIVE, hostId), timeout);
    }

    /** The id of the voter on a host; 0 if there is none. */
    public static long voterOn(Membership membership, String hostId) {
        return membership.voters().entrySet().stream()
                .filter(voter -> voter.getValue().equals(hostId))
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    public CompletableFuture<@Nullable Void> useFeature(long groupId, long feature, int leaseMs, Duration timeout) {
        return callWithRetries(groupId, new GroupCall.UseFeature(feature, leaseMs), Effect.NONE_YET, timeout);
    }

    /** Whether this host runs, and its replica knows that the group requires this version or a higher one. */
    public boolean isKnownToRequire(long groupId, int version) {
        ReplicaHandle handle = replicas.member(groupId);
        MembershipEntry committed = handle == null ? null : handle.committedMembership();
        return committed != null
                && committed.membership().features().applicationVersion() >= version
                && requests.refusal(1) == null;
    }

    /** The local replica, unless it is quarantined or waits for an upgrade of the application. */
    private @Nullable ReplicaHandle servingReplica(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle == null || handle.awaitsUpgrade() || handle.status().isQuarantined() ? null : handle;
    }

    private boolean usesFeature(long groupId, long feature) {
        ReplicaHandle handle = replicas.member(groupId);
        MembershipEntry committed = handle == null ? null : handle.committedMembership();
        return committed != null && committed.membership().features().supports(feature);
    }

    /** A leader records the feature with the first opening. */
    @Override
    public CompletableFuture<Session> openSession(long groupId, boolean isManaged, Duration timeout) {
        long token = SessionEntry.newToken(nextToken(), isManaged);
        return Futures.relay(
                SessionOpener.open(requests, groupId, token, Request.timeoutNs(timeout)), new CallerFuture<>());
    }

    private <R extends @Nullable Object> CompletableFuture<R> callWithRetries(
            long groupId, GroupCall<R> call, Effect effect, Duration timeout) {
        return new RetriedCall<>(requests, groupId, call, effect).start(Request.timeoutNs(timeout));
    }

    private <R extends @Nullable Object> CompletableFuture<R> callOnce(
            long groupId, GroupCall<R> call, Duration timeout) {
        GroupCallRequest<R> request =
                new GroupCallRequest<>(groupId, call, Request.timeoutNs(timeout), Routing.FORWARD);
        requests.offer(request);
        return request;
    }
}

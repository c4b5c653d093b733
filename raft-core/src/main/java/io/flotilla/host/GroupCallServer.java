package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.Outcome;
import io.flotilla.codec.GroupCall;
import io.flotilla.host.bootstrap.GroupCreator;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MembershipEntry;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.FeatureRequest;
import io.flotilla.request.Futures;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.TransferRequest;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs a {@link GroupCall} that was routed to the leader on this host. Nothing here blocks. */
public final class GroupCallServer {
    /**
     * The local request times out this much earlier than the caller's, so that its more specific error still reaches
     * the caller.
     */
    private static final long REPLY_MARGIN_NS = 100_000_000L;

    private final RequestIntake requests;
    /** Without placement, the id of the metadata group is an ordinary id. */
    private final boolean hasPlacement;

    public GroupCallServer(RequestIntake requests, boolean hasPlacement) {
        this.hasPlacement = hasPlacement;
        this.requests = requests;
    }

    /** Starts the call. The returned future fails only with a {@link FlotillaException}. */
    @SuppressWarnings("unchecked") // run() returns each call's own result type
    public <R extends @Nullable Object> CompletableFuture<R> serve(GroupCallRequest<R> request, long remainingNs) {
        long groupId = request.groupId();
        CompletableFuture<R> result;
        try {
            long timeoutNs = remainingNs - Math.min(REPLY_MARGIN_NS, remainingNs / 10);
            result = (CompletableFuture<R>) run(request, timeoutNs);
        } catch (RuntimeException e) {
            result = CompletableFuture.failedFuture(e);
        }
        CompletableFuture<R> answer = result.exceptionally(cause -> {
            throw errorForCaller(groupId, Futures.toFlotillaException(cause));
        });
        return Futures.relay(answer, new CompletableFuture<>());
    }

    private FlotillaException errorForCaller(long groupId, FlotillaException failure) {
        if (failure instanceof FlotillaException.UnknownGroup
                || (failure instanceof FlotillaException.Stopped && failure.outcome() == Outcome.NOT_APPLIED)) {
            return new FlotillaException.NoLeader(groupId);
        }
        if (failure instanceof FlotillaException.Unavailable
                && failure.outcome() == Outcome.NOT_APPLIED
                && !requests.hasData(groupId)) {
            return new FlotillaException.NoLeader(
                    groupId); // this replica was removed, so the caller tries the next leader
        }
        if (failure instanceof FlotillaException.LeadershipLost && failure.outcome() == Outcome.NOT_APPLIED) {
            // Reports a failed transfer as Unavailable. Otherwise the caller's host would retry, and each attempt
            // blocks writes.
            return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, String.valueOf(failure.getMessage()), null);
        }
        return failure;
    }

    private CompletableFuture<?> run(GroupCallRequest<?> request, long timeoutNs) {
        long groupId = request.groupId();
        GroupCall<?> call = request.call();
        ReplicaHandle handle = requests.requireMember(groupId);
        if (call instanceof GroupCall.Query query) {
            long index = query.lease() ? ReadRequest.LEASE : ReadRequest.READ_INDEX;
            ReadRequest read = new ReadRequest(groupId, query.query(), index, timeoutNs);
            read.requireLeader();
            if (request.isForRemoteCaller()) {
                read.markForRemoteCaller();
            }
            return requests.submit(read).thenApply(answer -> {
                // The replica keeps a batch of reads until the last is served, and no limit counts their answers.
                read.obtrudeValue(null);
                return bytesOf(answer);
            });
        } else if (call instanceof GroupCall.Change change) {
            return requests.submit(new ReconfigureRequest(groupId, change.edit(), timeoutNs));
        } else if (call instanceof GroupCall.Transfer transfer) {
            long target = transferTarget(transfer, handle);
            return requests.submit(
                    transfer.replicaId() == GroupCall.Transfer.IF_RESPONSIVE
                            ? TransferRequest.optional(groupId, target, timeoutNs)
                            : new TransferRequest(groupId, target, timeoutNs, true));
        } else if (call instanceof GroupCall.UseFeature use) {
            boolean isVersion = use.feature() == GroupFeatures.APPLICATION_VERSIONS;
            int maxValue = use.feature() == GroupFeatures.COMPRESSION ? 1 : GroupFeatures.MAX_LEASE_MS;
            boolean isOne = Long.bitCount(use.feature()) == 1 || use.feature() == GroupCall.UseFeature.RUNS;
            if (!isOne || use.leaseMs() < 0 || (!isVersion && use.leaseMs() > maxValue)) {
                throw new FlotillaException.InvalidRequest("malformed call: " + use + " is out of range");
            }
            if (hasPlacement && (isVersion || use.feature() == GroupFeatures.DESTROY)) {
                GroupCreator.requireApplicationGroup(groupId);
            }
            return requests.submit(new FeatureRequest(groupId, use, timeoutNs));
        }
        CompletableFuture<MembershipEntry> confirmed = requests.submit(new MembershipRequest(groupId, timeoutNs));
        return call instanceof GroupCall.FindLeader ? confirmed.thenApply(entry -> knownLeader(handle)) : confirmed;
    }

    private static LeaderInfo knownLeader(ReplicaHandle handle) {
        LeaderInfo leader = handle.leader();
        if (!leader.isKnown()) {
            throw new FlotillaException.NoLeader(leader.groupId());
        }
        return leader;
    }

    private static long transferTarget(GroupCall.Transfer transfer, ReplicaHandle handle) {
        if (transfer.hostId().isEmpty()) {
            return transfer.replicaId();
        }
        long voter = GroupCalls.voterOn(handle.membership(), transfer.hostId());
        if (voter == 0) {
            throw new FlotillaException.InvalidRequest("host \"" + transfer.hostId() + "\" has no voter of group "
                    + handle.config().groupId() + "; voters are on "
                    + handle.membership().voters().values());
        }
        return voter;
    }

    private byte @Nullable [] bytesOf(@Nullable Object answer) {
        if (answer != null && !(answer instanceof byte[])) {
            throw FlotillaException.LookupFailed.remote("the state machine returned "
                    + answer.getClass().getName() + "; it must answer a query from another host with byte[] or null");
        }
        byte[] bytes = (byte[]) answer;
        if (bytes != null && bytes.length > requests.limits().maxAnswerBytes()) {
            throw new FlotillaException.PayloadTooBig("the answer has " + bytes.length + " bytes, but at most "
                    + requests.limits().maxAnswerBytes()
                    + " can be sent to another host; query less, or read on a member, or raise maxMessageBytes");
        }
        return bytes == null ? null : bytes.clone();
    }
}

package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.GroupCallCodec;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.codec.RequestCodec;
import io.flotilla.model.GroupFeatures;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.FeatureRequest;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.BadFrameException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs a {@link GroupCall} that was routed to the leader on this host. Nothing here blocks. */
public final class GroupCallServer {
    /** The local request times out slightly earlier, so that its more specific error still reaches the caller. */
    private static final long REPLY_MARGIN_NS = 100_000_000L;

    private final RequestAdmission requests;

    private final HostCallRouter hostCalls;

    public GroupCallServer(RequestAdmission requests, HostCallRouter hostCalls) {
        this.requests = requests;
        this.hostCalls = hostCalls;
    }

    /** Starts the call. The returned future fails only with a {@link FlotillaException}. */
    public CompletableFuture<ProposalResult> serve(Proposal call, long remainingNs) {
        if (call.kind() == GroupCall.HOST_KIND) {
            return hostCalls.serve(call.payload());
        }
        CompletableFuture<ProposalResult> result;
        try {
            result = run(
                    call.groupId(),
                    GroupCallCodec.decode(call.payload()),
                    remainingNs - Math.min(REPLY_MARGIN_NS, remainingNs / 10));
        } catch (BadFrameException e) {
            result = CompletableFuture.failedFuture(
                    new FlotillaException.InvalidRequest("malformed call: " + e.getMessage()));
        } catch (FlotillaException e) {
            result = CompletableFuture.failedFuture(e);
        }
        CompletableFuture<ProposalResult> answer = result.exceptionally(cause -> {
            throw forCaller(call.groupId(), Futures.typed(cause));
        });
        return Futures.relay(answer, new CompletableFuture<>());
    }

    private FlotillaException forCaller(long groupId, FlotillaException failure) {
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
            // A failed transfer. The caller's host would repeat it, and each attempt blocks writes.
            return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, String.valueOf(failure.getMessage()), null);
        }
        return failure;
    }

    private CompletableFuture<ProposalResult> run(long groupId, GroupCall call, long timeoutNs)
            throws BadFrameException {
        Duration timeout = Duration.ofNanos(timeoutNs);
        ReplicaHandle handle = requests.member(groupId);
        if (call instanceof GroupCall.Query query) {
            return requests.submit(
                            new ReadRequest(
                                    groupId,
                                    query.query(),
                                    query.lease() ? ReadRequest.LEASE : ReadRequest.READ_INDEX,
                                    timeoutNs),
                            timeout)
                    .thenApply(GroupCallServer::answerOf);
        } else if (call instanceof GroupCall.Change change) {
            return requests.submit(new ReconfigureRequest(groupId, change.edit(), timeoutNs), timeout)
                    .thenApply(membership -> answerOf(MembershipCodec.encode(membership)));
        } else if (call instanceof GroupCall.Transfer transfer) {
            return requests.submit(new TransferRequest(groupId, target(transfer, handle), timeoutNs, true), timeout)
                    .thenApply(GroupCallServer::answerOf);
        } else if (call instanceof GroupCall.UseFeature use) {
            if (Long.bitCount(use.feature()) != 1 || use.leaseMs() < 0 || use.leaseMs() > GroupFeatures.MAX_LEASE_MS) {
                throw new BadFrameException(use + " is out of range");
            }
            return requests.submit(new FeatureRequest(groupId, use, timeoutNs), timeout)
                    .thenApply(GroupCallServer::answerOf);
        }
        return requests.submit(new MembershipRequest(groupId, timeoutNs), timeout)
                .thenApply(entry -> call instanceof GroupCall.FindLeader
                        ? leaderAnswer(handle.leader())
                        : new ProposalResult(
                                entry.index(), entry.term(), 0, MembershipCodec.encode(entry.membership())));
    }

    private static ProposalResult leaderAnswer(LeaderInfo leader) {
        if (!leader.isKnown()) {
            throw new FlotillaException.NoLeader(leader.groupId());
        }
        return new ProposalResult(
                0, leader.term(), leader.replicaId(), leader.hostId().getBytes(StandardCharsets.UTF_8));
    }

    private static long target(GroupCall.Transfer transfer, ReplicaHandle handle) {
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

    private static ProposalResult answerOf(@Nullable Object answer) {
        if (answer != null && !(answer instanceof byte[])) {
            throw FlotillaException.LookupFailed.remote("the state machine returned "
                    + answer.getClass().getName() + "; it must answer a query from another host with byte[] or null");
        }
        byte[] bytes = (byte[]) answer;
        if (bytes != null && bytes.length > RequestCodec.MAX_RESULT_BYTES) {
            throw new FlotillaException.PayloadTooBig("the answer has " + bytes.length + " bytes, but at most "
                    + RequestCodec.MAX_RESULT_BYTES + " can be sent to another host; query less, or read on a member");
        }
        return new ProposalResult(0, 0, 0, bytes == null ? null : bytes.clone());
    }
}

package io.flotilla.engine.routing;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RequestCodec;
import io.flotilla.codec.SessionEntry;
import io.flotilla.config.Limits;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.EntryKind;
import io.flotilla.model.KnownStores;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Membership;
import io.flotilla.raft.RaftNode;
import io.flotilla.replica.MembershipTargets;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.ForwardedProposal;
import io.flotilla.request.Measurements;
import io.flotilla.request.PartRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.agrona.collections.LongArrayList;

/**
 * Forwards local requests to the leader's host once, and tracks them in {@link PendingForwards}. Also submits requests
 * forwarded by other hosts and returns their results. Owned by the step worker.
 */
public final class RequestForwarder {
    /** Serves a peer's request for a snapshot chunk. */
    @FunctionalInterface
    public interface ChunkHandler {
        void accept(HostRequest.SnapshotPart part, String toHost, Replica replica);
    }

    private final ActiveReplicas groups;
    private final Timers timers;
    private final Inbox inbox;
    private final Outbound outbound;
    private final CallbackExecutor userCode;
    private final PendingForwards forwards;
    private final Peers peers;
    private final Measurements metrics;
    private final ChunkHandler chunks;
    private final Consumer<Request> place;
    private final BiPredicate<Request, FlotillaException> holdBack;
    /** Proposals of other hosts that have no response yet. */
    private final AtomicInteger serving = new AtomicInteger();

    private long received;

    /**
     * @param place gets the requests of other hosts
     * @param holdBack takes requests that are about to fail and had better wait
     */
    public RequestForwarder(
            ActiveReplicas groups,
            Timers timers,
            Inbox inbox,
            Outbound outbound,
            CallbackExecutor userCode,
            PendingForwards forwards,
            Peers peers,
            Measurements metrics,
            ChunkHandler chunks,
            Consumer<Request> place,
            BiPredicate<Request, FlotillaException> holdBack) {
        this.groups = groups;
        this.timers = timers;
        this.inbox = inbox;
        this.outbound = outbound;
        this.userCode = userCode;
        this.forwards = forwards;
        this.peers = peers;
        this.metrics = metrics;
        this.chunks = chunks;
        this.place = place;
        this.holdBack = holdBack;
    }

    // ---- to other hosts ---------------------------------------------------------------------------------------------

    /** Sends a proposal, which is released when it is answered. */
    public void send(Proposal proposal, String leaderHost, ReplicaHandle origin) {
        send(proposal, leaderHost, origin.groupUid());
    }

    /** As {@link #send(Proposal, String, ReplicaHandle)}, whether there is a replica here or not. */
    public void send(Proposal proposal, String leaderHost, long groupUid) {
        if (proposal.kind() != EntryKind.COMMAND && peers.pins().lacksFeature(leaderHost, featuresFor(proposal))) {
            proposal.release();
            fail(
                    proposal,
                    new FlotillaException.Unsupported("host " + leaderHost + ", the leader of group "
                            + proposal.groupId() + ", runs a release without this call; upgrade it first"));
            return;
        }
        long requestId = forwards.add(leaderHost, proposal);
        HostRequest request = new HostRequest.Propose(
                requestId, proposal.groupId(), groupUid, timeoutMs(proposal), proposal.payload(), proposal.kind());
        if (proposal.kind() == GroupCall.HOST_KIND && peers.pins().isOwn(leaderHost)) {
            accept(request, leaderHost);
        } else {
            outbound.send(leaderHost, request);
        }
    }

    /** The feature bits that a host needs to accept a proposal other than a plain command. */
    private static long featuresFor(Proposal proposal) {
        boolean isLong = proposal.kind() == EntryKind.SESSION
                && proposal.payload().length > SessionEntry.HEADER_LENGTH + Limits.MAX_PAYLOAD_BYTES;
        return isLong ? Handshake.CALLS | Handshake.LONG_SESSION_COMMANDS : Handshake.CALLS;
    }

    public void send(TransferRequest transfer, String leaderHost, ReplicaHandle origin) {
        long requestId = forwards.add(leaderHost, transfer);
        outbound.send(
                leaderHost,
                new HostRequest.Transfer(
                        requestId, transfer.groupId(), origin.groupUid(), timeoutMs(transfer), transfer.target()));
    }

    /** Forwards a proposal past a replica that is installing a snapshot. Returns false if the request has to wait. */
    public boolean bypass(Replica installing, Request request) {
        String leaderHost = installing.hostOf(installing.raft().leaderId());
        if (installing.failure() == null
                && !leaderHost.isEmpty()
                && !peers.pins().isOwn(leaderHost)
                && request instanceof Proposal proposal
                && proposal.routing() != Routing.LOCAL_ONLY) {
            send(proposal, leaderHost, installing.handle());
            return true;
        }
        return false;
    }

    public void send(PartRequest part, String host, ReplicaHandle origin) {
        long requestId = forwards.add(host, part);
        outbound.send(
                host,
                new HostRequest.SnapshotPart(
                        requestId,
                        part.groupId(),
                        origin.groupUid(),
                        timeoutMs(part),
                        part.source(),
                        part.index(),
                        part.checksum(),
                        part.offset()));
    }

    private int timeoutMs(Request request) {
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, (request.deadlineNs() - timers.nowNs()) / 1_000_000));
    }

    public void onResponse(HostResponse response, String fromHost) {
        forwards.onResponse(response, fromHost, this::settle, this::fail);
    }

    /** Tells a caller, or the engine itself, which waits for parts of snapshots. */
    private void settle(Request request, Runnable result) {
        if (request instanceof PartRequest) {
            result.run();
        } else {
            userCode.run(result);
        }
    }

    private void fail(Request request, FlotillaException cause) {
        if (!holdBack.test(request, cause)) {
            settle(request, () -> request.future().completeExceptionally(cause));
        }
    }

    /** That host will not answer what was sent to it, or its answers will not come. */
    public void onLost(String hostId) {
        forwards.takeSentTo(hostId).forEach(request -> fail(request, PendingForwards.lost(hostId)));
    }

    /** The transport did not take these requests. */
    public void onUnsent(LongArrayList requestIds) {
        forwards.takeUnsent(requestIds).forEach(request -> fail(request, PendingForwards.unsent(request.groupId())));
    }

    /** Tells the callers whose deadline has passed. */
    public void checkDeadlines() {
        for (Request request : forwards.takeLate(timers.nowNs())) {
            fail(
                    request,
                    new FlotillaException.DeadlineExceeded(
                            Outcome.UNKNOWN, "no response from the other host before the deadline"));
        }
    }

    /** Requests that wait for an answer. */
    public int count() {
        return forwards.count();
    }

    /** Whether a proposal of another host is waiting for its response. */
    public boolean isServing() {
        return serving.get() > 0;
    }

    /** The number of proposals received from other hosts so far. */
    public long received() {
        return received;
    }

    /** No turn will come any more. */
    public void end(FlotillaException cause) {
        forwards.takeAll().forEach(request -> request.future().completeExceptionally(cause));
    }

    // ---- from other hosts -------------------------------------------------------------------------------------------

    /** A replica here leads, or so that host believes. */
    public void accept(HostRequest request, String fromHost) {
        if (request instanceof HostRequest.Propose call && call.kind() == GroupCall.HOST_KIND) {
            place.accept(answered(call, fromHost));
            return;
        }
        Replica replica = groups.find(request.groupId(), request.groupUid());
        boolean needsLeader = request instanceof HostRequest.Propose || request instanceof HostRequest.Transfer;
        if (replica == null || (needsLeader && replica.failure() != null)) {
            refuse(request, fromHost, new FlotillaException.NoLeader(request.groupId()));
        } else if (request instanceof HostRequest.Propose propose) {
            accept(propose, fromHost, replica.handle());
        } else if (request instanceof HostRequest.Transfer transfer) {
            accept(transfer, fromHost);
        } else if (request instanceof HostRequest.SnapshotPart part) {
            chunks.accept(part, fromHost, replica);
        } else if (request instanceof HostRequest.SnapshotWanted wanted && replica.failure() == null) {
            replica.onSnapshotWanted(wanted, fromHost);
            groups.touch(replica);
        } else if (request instanceof HostRequest.SnapshotHeld held && replica.failure() == null) {
            replica.onSnapshotHeld(held, fromHost, timers.nowNs());
        } else if (request instanceof HostRequest.Reconfigure reconfigure && replica.failure() == null) {
            accept(reconfigure, replica);
        }
    }

    private void accept(HostRequest.Reconfigure change, Replica replica) {
        Membership current = replica.raft().membership();
        KnownStores stores = peers.stores(replica.raft(), current);
        if (change.isConditional() && RaftNode.leadsTo(current, change.target(), stores)) {
            // The sender asks for the same hosts, so it counts another store for one of them and will never accept this
            // one.
            stores = peers.pins()
                    .storesWithoutUnconfirmedBindings(replica.raft(), current)
                    .at(stores.addresses());
        }
        if ((!change.isConditional() || change.expectedIndex() == replica.raft().membershipIndex())
                && peers.olderHost(change.target().keySet()) == null
                && MembershipTargets.problem(current, change.target(), stores) == null) {
            groups.input(replica, new LocalInput.Reconfigure(change.target(), stores));
        }
    }

    /** Returns a local proposal whose result is sent to the peer. */
    private Proposal answered(HostRequest.Propose propose, String fromHost) {
        Proposal proposal = new Proposal(
                propose.groupId(),
                propose.kind(),
                propose.payload(),
                timeoutNs(propose),
                Routing.LOCAL_ONLY,
                metrics.now());
        int counted = propose.kind() == GroupCall.HOST_KIND ? 0 : 1; // a drain does not wait for host calls
        received += counted;
        serving.addAndGet(counted);
        var unused = proposal.whenComplete((result, cause) -> {
            serving.addAndGet(-counted);
            if (cause != null) {
                refuse(propose, fromHost, cause);
            } else if (result.data() != null && result.data().length > RequestCodec.MAX_RESULT_BYTES) {
                refuse(
                        propose,
                        fromHost,
                        new FlotillaException.ResultUnavailable("the command was applied at index " + result.index()
                                + ", but its result of " + result.data().length + " bytes exceeds the limit of "
                                + RequestCodec.MAX_RESULT_BYTES
                                + " for forwarded proposals; fetch large values with a read"));
            } else {
                answer(
                        fromHost,
                        new HostResponse.ProposeOk(
                                propose.requestId(), result.index(), result.term(), result.value(), result.data()));
            }
        });
        return proposal;
    }

    private void accept(HostRequest.Propose propose, String fromHost, ReplicaHandle handle) {
        Proposal proposal = answered(propose, fromHost);
        int headerLength = propose.kind() == EntryKind.COMMAND ? 0 : SessionEntry.HEADER_LENGTH;
        int maxBytes =
                propose.kind() == EntryKind.SESSION ? Limits.MAX_SESSION_PAYLOAD_BYTES : Limits.MAX_PAYLOAD_BYTES;
        if (propose.payload().length > maxBytes + headerLength) {
            proposal.completeExceptionally(new FlotillaException.PayloadTooBig(propose.payload().length, maxBytes));
        } else if (!proposal.chargeTo(handle.limit())) {
            proposal.completeExceptionally(handle.busy());
        } else if (groups.admission().isOpen()) {
            proposal.start(timers.nowNs());
            place.accept(proposal);
        } else if (!groups.admission().queue(new ForwardedProposal(proposal, handle.groupUid()))) {
            proposal.release();
            proposal.completeExceptionally(Inbox.full());
        }
    }

    private void accept(HostRequest.Transfer transfer, String fromHost) {
        TransferRequest asked = new TransferRequest(transfer.groupId(), transfer.target(), timeoutNs(transfer), true);
        var unused = asked.whenComplete((nothing, cause) -> {
            if (cause != null) {
                refuse(transfer, fromHost, cause);
            } else {
                answer(fromHost, new HostResponse.TransferOk(transfer.requestId()));
            }
        });
        asked.start(timers.nowNs());
        place.accept(asked);
    }

    private void refuse(HostRequest request, String fromHost, Throwable cause) {
        answer(fromHost, ForwardedFailure.toResponse(request.requestId(), cause));
    }

    /** Whoever completes a request answers it, on any thread: the answer leaves with this turn of the worker, or else with the next. */
    private void answer(String fromHost, HostResponse response) {
        if (outbound.isInTurn() && !peers.pins().isOwn(fromHost)) {
            outbound.send(fromHost, response);
        } else {
            inbox.report(new WorkerEvent.Answer(fromHost, response));
        }
    }

    private static long timeoutNs(HostRequest request) {
        return TimeUnit.MILLISECONDS.toNanos(request.timeoutMs());
    }

    /** Delivers a response that was produced outside the worker's turn, or for a call of this host to itself. */
    public void onAnswer(WorkerEvent.Answer answer) {
        if (peers.pins().isOwn(answer.hostId())) {
            onResponse(answer.response(), answer.hostId());
        } else {
            outbound.send(answer.hostId(), answer.response());
        }
    }
}

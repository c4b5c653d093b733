package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.ProposalResult;
import io.flotilla.client.ManagedSessions;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.request.Futures;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Proposes commands through the sessions that a host or a client shares between its callers. Thread safe. */
public final class HostSessions implements ManagedSessions {
    private final RequestPort requests;
    private final SessionOpener opener;
    private final SessionPool forProposals;
    /** Ordered commands have their own sessions, because an unordered one that is lost holds its window. */
    private final SessionPool forOrdered;
    /**
     * Prepared commands have their own sessions, so that other proposals do not push them out of the window of sequence
     * numbers.
     */
    private final SessionPool forPrepared;

    private final ManagedProposal.Kind unordered;
    private final ManagedProposal.Kind ordered;

    public HostSessions(RequestPort requests, SessionOpener calls) {
        this.requests = requests;
        this.opener = calls;
        this.forProposals = new SessionPool(requests, opener, true);
        this.forOrdered = new SessionPool(requests, opener, true);
        this.forPrepared = new SessionPool(requests, opener, false);
        RunDeadlines runs = new RunDeadlines(requests);
        this.unordered = new ManagedProposal.Kind(requests, forProposals, runs, false, false);
        this.ordered = new ManagedProposal.Kind(requests, forOrdered, runs, true, false);
    }

    private HostSessions(HostSessions shared) {
        this.requests = shared.requests;
        this.opener = shared.opener;
        this.forProposals = shared.forProposals;
        this.forOrdered = shared.forOrdered;
        this.forPrepared = shared.forPrepared;
        this.unordered = new ManagedProposal.Kind(requests, forProposals, shared.unordered.runs(), false, true);
        this.ordered = shared.ordered;
    }

    @Override
    public ManagedSessions usingReserve() {
        return new HostSessions(this);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout) {
        return propose(groupId, payload, timeout, timeout);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(
            long groupId, byte[] payload, Duration timeout, Duration leaderTimeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        long reservedNs = Math.max(0, timeoutNs - Request.timeoutNs(leaderTimeout));
        return propose(groupId, payload, timeoutNs, reservedNs, unordered);
    }

    /** See {@link io.flotilla.GroupCaller#propose(long, byte[], Duration)}. */
    public CompletableFuture<ProposalResult> proposeInOrder(long groupId, byte[] payload, Duration timeout) {
        return propose(groupId, payload, Request.timeoutNs(timeout), 0, ordered);
    }

    private CompletableFuture<ProposalResult> propose(
            long groupId, byte[] payload, long timeoutNs, long reservedNs, ManagedProposal.Kind kind) {
        int maxBytes = kind.isOrdered()
                ? requests.limits().maxBytes()
                : requests.limits().maxSessionBytes();
        if (payload.length > maxBytes) {
            return requests.metrics()
                    .countRefusal(HostMetrics.Operation.PROPOSAL, MessageLimits.tooBig(payload.length, maxBytes));
        }
        long nowNs = requests.nowNs();
        ManagedProposal proposal = new ManagedProposal(kind, groupId, nowNs, nowNs + timeoutNs, reservedNs);
        requests.metrics().countWhenDone(HostMetrics.Operation.PROPOSAL, proposal);
        proposal.submit(payload, nowNs, SessionPool.NO_TURN);
        return proposal;
    }

    @Override
    public CompletableFuture<SessionCommand> prepare(long groupId, byte[] payload, Duration timeout) {
        if (payload.length > requests.limits().maxSessionBytes()) {
            return CompletableFuture.failedFuture(tooBig(payload));
        }
        byte[] copy = payload.clone();
        return Futures.map(
                forPrepared.get(groupId, copy.length, deadlineNs(timeout)), session -> session.prepare(copy));
    }

    @Override
    public CompletableFuture<@Nullable Void> open(long groupId, Duration timeout) {
        return Futures.map(forProposals.get(groupId, 0, deadlineNs(timeout)), session -> null);
    }

    /** Opens a session that belongs to the caller. */
    public CompletableFuture<Session> openSession(long groupId, Duration timeout) {
        return opener.openSession(groupId, false, timeout);
    }

    /** Proposes or repeats a command that was prepared on any host. */
    public CompletableFuture<ProposalResult> repeat(SessionCommand command, Duration timeout) {
        long sessionId = command.sessionId();
        SessionProposal proposal =
                new SessionProposal(
                        requests, command.groupId(), ClientSession.entryOf(command), RetriedRequest.Effect.POSSIBLE) {
                    @Override
                    void beforeAnswer(@Nullable Throwable failure) {
                        if (endsSession(failure)) {
                            forPrepared.discard(groupId, sessionId);
                        }
                    }
                };
        requests.metrics().countWhenDone(HostMetrics.Operation.PROPOSAL, proposal);
        return proposal.start(Request.timeoutNs(timeout));
    }

    /**
     * Closes the sessions of {@link #propose}, except in sleeping groups, where they expire. Those of {@link #prepare}
     * stay, for stored commands.
     */
    public CompletableFuture<@Nullable Void> close(Duration timeout) {
        return Futures.allSettled(Stream.concat(forProposals.sessions().stream(), forOrdered.sessions().stream())
                .map(session -> session.close(timeout))
                .toList());
    }

    /** Drops the sessions of a destroyed group. Does not block. */
    public void onDestroyed(long groupId) {
        forProposals.discard(groupId);
        forOrdered.discard(groupId);
        forPrepared.discard(groupId);
    }

    private static boolean endsSession(@Nullable Throwable failure) {
        return failure instanceof FlotillaException.SessionExpired
                || failure instanceof FlotillaException.GroupDestroyed;
    }

    private long deadlineNs(Duration timeout) {
        return requests.nowNs() + Request.timeoutNs(timeout);
    }

    private FlotillaException tooBig(byte[] payload) {
        return MessageLimits.tooBig(payload.length, requests.limits().maxSessionBytes());
    }
}

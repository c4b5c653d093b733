package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.ProposalResult;
import io.flotilla.client.ManagedSessions;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.request.CancellingFuture;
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

    private final boolean usesReserve;

    public HostSessions(RequestPort requests, SessionOpener calls) {
        this.requests = requests;
        this.opener = calls;
        this.forProposals = new SessionPool(requests, opener, true);
        this.forOrdered = new SessionPool(requests, opener, true);
        this.forPrepared = new SessionPool(requests, opener, false);
        this.usesReserve = false;
    }

    private HostSessions(HostSessions shared) {
        this.requests = shared.requests;
        this.opener = shared.opener;
        this.forProposals = shared.forProposals;
        this.forOrdered = shared.forOrdered;
        this.forPrepared = shared.forPrepared;
        this.usesReserve = true;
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
        return propose(groupId, payload, timeoutNs, reservedNs, false);
    }

    /** See {@link io.flotilla.GroupCaller#propose(long, byte[], Duration)}. */
    public CompletableFuture<ProposalResult> proposeInOrder(long groupId, byte[] payload, Duration timeout) {
        return propose(groupId, payload, Request.timeoutNs(timeout), 0, true);
    }

    private CompletableFuture<ProposalResult> propose(
            long groupId, byte[] payload, long timeoutNs, long reservedNs, boolean isOrdered) {
        int maxBytes =
                isOrdered ? requests.limits().maxBytes() : requests.limits().maxSessionBytes();
        if (payload.length > maxBytes) {
            return requests.metrics()
                    .countRefusal(HostMetrics.Operation.PROPOSAL, MessageLimits.tooBig(payload.length, maxBytes));
        }
        long nowNs = requests.nowNs();
        ManagedProposal proposal = new ManagedProposal(groupId, nowNs, nowNs + timeoutNs, reservedNs, isOrdered);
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

    /**
     * A command that moves to a new session if its session expires, but only if none of its attempts can have been
     * applied.
     */
    private final class ManagedProposal extends CancellingFuture<ProposalResult> {
        private final long groupId;
        private final long startNs;
        private final long deadlineNs;
        /** The last part of the timeout, which only serves to learn an unknown outcome. */
        private final long reservedNs;

        private final boolean isOrdered;

        ManagedProposal(long groupId, long startNs, long deadlineNs, long reservedNs, boolean isOrdered) {
            this.groupId = groupId;
            this.startNs = startNs;
            this.deadlineNs = deadlineNs;
            this.reservedNs = reservedNs;
            this.isOrdered = isOrdered;
        }

        private SessionPool pool() {
            return isOrdered ? forOrdered : forProposals;
        }

        /**
         * Proposes the command in the group's shared session. Does not retain {@code payload}.
         *
         * @param turn see {@link SessionPool#await}
         */
        void submit(byte[] payload, long nowNs, long turn) {
            if (isDone()) {
                return;
            }
            ClientSession open = pool().findForCall(groupId, nowNs);
            SessionProposal proposal;
            try {
                proposal = open == null ? null : tryNewProposal(open, payload, false);
                if (open == null || proposal == null) {
                    await(requests.copyOf(groupId, payload), turn);
                    return;
                }
            } catch (FlotillaException e) {
                completeExceptionally(e);
                return;
            }
            proposal.observe((result, failure) -> onEnded(open, proposal, result, failure));
            var unused = proposal.start(deadlineNs - nowNs, nowNs);
        }

        private void await(byte[] payload, long turn) {
            var timeout = new SessionPool.Timeout(startNs, deadlineNs, reservedNs);
            pool().await(groupId, payload.length, timeout, turn, new SessionPool.User() {
                @Override
                public Runnable use(ClientSession session) {
                    return sendInTurn(session, payload);
                }

                @Override
                public void fail(FlotillaException failure) {
                    completeExceptionally(failure);
                }
            });
        }

        /** See {@link SessionPool.User#use}. */
        private Runnable sendInTurn(ClientSession session, byte[] payload) {
            long nowNs = requests.nowNs();
            // Under overload, every call would otherwise start just before its deadline, and none would end in time.
            if (deadlineNs - nowNs < Math.min(2 * session.latencyNs(), (deadlineNs - startNs) / 2)) {
                return () -> completeExceptionally(pool().timeoutError(groupId));
            }
            SessionProposal proposal;
            try {
                proposal = isDone() ? null : tryNewProposal(session, payload, true);
            } catch (FlotillaException e) {
                return () -> completeExceptionally(e);
            }
            if (proposal == null) {
                return () -> submit(payload, nowNs, SessionPool.NO_TURN - 1);
            }
            CompletableFuture<ProposalResult> sent = proposal.start(deadlineNs - nowNs, nowNs);
            return () -> {
                var unused = sent.whenComplete((result, failure) -> {
                    if (!proposal.wasRepeated()) { // an outage says nothing about the next calls
                        session.addLatency(requests.nowNs() - nowNs);
                    }
                    onEnded(session, proposal, result, failure);
                });
            };
        }

        /** Returns null if the command must wait, for room in the window or for another session. */
        private @Nullable SessionProposal tryNewProposal(ClientSession session, byte[] payload, boolean isNext) {
            SessionProposal proposal;
            try {
                proposal = session.tryNewProposal(payload, isNext, isOrdered);
            } catch (FlotillaException.SessionExpired e) {
                return null; // another caller has just found the session expired
            }
            if (proposal != null) {
                proposal.reserveForUnknownOutcome(reservedNs);
                proposal.setUsesReserve(usesReserve);
                session.onUsed(startNs);
                setStep(proposal);
            }
            return proposal;
        }

        private void onEnded(
                ClientSession session,
                SessionProposal proposal,
                @Nullable ProposalResult result,
                @Nullable Throwable failure) {
            if (failure instanceof FlotillaException.GroupDestroyed) {
                pool().discard(groupId, session.id());
            }
            if (failure == null) {
                complete(result);
            } else if (failure instanceof FlotillaException.SessionExpired) {
                boolean moves = proposal.mayChangeSession();
                if (moves) {
                    submit(proposal.command(), requests.nowNs(), proposal.sequence());
                }
                session.onReturned(proposal);
                if (!moves) {
                    completeExceptionally(failure);
                }
            } else {
                completeExceptionally(failure);
            }
        }
    }
}

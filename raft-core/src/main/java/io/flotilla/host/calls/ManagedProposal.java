package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.SessionAttempt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call that proposes a command in a shared session. It moves to a new session if its own expires, but only if none of
 * its attempts can have been applied.
 */
final class ManagedProposal extends CancellingFuture<ProposalResult> {
    /** What the calls of one method have in common. */
    record Kind(RequestPort requests, SessionPool pool, RunDeadlines runs, boolean isOrdered, boolean usesReserve) {}

    private final Kind kind;
    private final long groupId;
    private final long startNs;
    private final long deadlineNs;
    /** The last part of the timeout, which only serves to learn an unknown outcome. */
    private final long reservedNs;

    /** When the command got its sequence number. */
    private long sentNs;
    /** Whether it had waited in its pool's queue until then. */
    private boolean hasWaited;

    ManagedProposal(Kind kind, long groupId, long startNs, long deadlineNs, long reservedNs) {
        this.kind = kind;
        this.groupId = groupId;
        this.startNs = startNs;
        this.deadlineNs = deadlineNs;
        this.reservedNs = reservedNs;
    }

    Kind kind() {
        return kind;
    }

    boolean isOrdered() {
        return kind.isOrdered;
    }

    long deadlineNs() {
        return deadlineNs;
    }

    long sentNs() {
        return sentNs;
    }

    /** Whether both calls' attempts would differ only in their commands and deadlines. */
    boolean canBeJoinedBy(ManagedProposal later) {
        return kind.usesReserve == later.kind.usesReserve
                && (reservedNs > 0) == (later.reservedNs > 0)
                && later.deadlineNs - later.sentNs > 0;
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
        sentNs = nowNs;
        hasWaited = false;
        ClientSession found = kind.pool.findForCall(groupId, nowNs);
        ClientSession open = found == null || found.hasQueue() ? null : found;
        if (open != null && open.tryJoin(this, payload, false)) {
            return;
        }
        SessionProposal proposal;
        try {
            proposal = open == null ? null : tryNewProposal(open, payload);
            if (open == null || proposal == null) {
                await(kind.requests.copyOf(groupId, payload), turn);
                return;
            }
        } catch (FlotillaException e) {
            completeExceptionally(e);
            return;
        }
        proposal.observe((result, failure) -> onEnded(open, proposal, result, failure));
        var _ = proposal.start(deadlineNs - nowNs, nowNs);
    }

    private void await(byte[] payload, long turn) {
        var timeout = new SessionPool.Timeout(startNs, deadlineNs, reservedNs);
        kind.pool.await(groupId, payload.length, timeout, turn, new SessionPool.User() {
            @Override
            public Runnable use(ClientSession session) {
                return sendInTurn(session, payload);
            }

            @Override
            public boolean tryJoin(ClientSession session, long nowNs) {
                sentNs = nowNs;
                hasWaited = true;
                return !isDone() && hasTime(session, nowNs) && session.tryJoin(ManagedProposal.this, payload, true);
            }

            @Override
            public void fail(FlotillaException failure) {
                completeExceptionally(failure);
            }
        });
    }

    /** Under overload, every call would otherwise start just before its deadline, and none would end in time. */
    private boolean hasTime(ClientSession session, long nowNs) {
        return deadlineNs - nowNs >= Math.min(2 * session.latencyNs(), (deadlineNs - startNs) / 2);
    }

    /** See {@link SessionPool.User#use}. */
    private Runnable sendInTurn(ClientSession session, byte[] payload) {
        long nowNs = kind.requests.nowNs();
        if (isDone()) {
            return () -> {};
        } else if (!hasTime(session, nowNs)) {
            return () -> completeExceptionally(kind.pool.timeoutError(groupId));
        }
        sentNs = nowNs;
        hasWaited = true;
        SessionProposal proposal;
        try {
            proposal = tryNewProposal(session, payload);
        } catch (FlotillaException e) {
            return () -> completeExceptionally(e);
        }
        if (proposal == null) {
            return () -> submit(payload, nowNs, SessionPool.NO_TURN - 1);
        }
        CompletableFuture<ProposalResult> sent = proposal.start(deadlineNs - nowNs, nowNs);
        return () -> {
            var _ = sent.whenComplete((result, failure) -> onEnded(session, proposal, result, failure));
        };
    }

    /** Returns null if the command must wait, for room in the window or for another session. */
    private @Nullable SessionProposal tryNewProposal(ClientSession session, byte[] payload) {
        SessionProposal proposal;
        try {
            proposal = session.tryNewProposal(this, payload, hasWaited);
        } catch (FlotillaException.SessionExpired e) {
            return null; // another caller has just found the session expired
        }
        if (proposal != null) {
            session.onUsed(startNs);
            waitFor(proposal);
        }
        return proposal;
    }

    private void waitFor(SessionProposal proposal) {
        proposal.reserveForUnknownOutcome(reservedNs);
        proposal.setUsesReserve(kind.usesReserve);
        setStep(proposal);
    }

    /** Starts the proposal that this call would have had outside its run, and returns its attempt. */
    SessionAttempt continueAlone(ClientSession session, SessionProposal proposal, long runStartNs) {
        waitFor(proposal);
        proposal.observe((result, failure) -> onEnded(session, proposal, result, failure));
        return proposal.startInRun(deadlineNs - runStartNs, runStartNs);
    }

    /** Tells the session how long a command from its queue has taken. */
    void recordLatency(ClientSession session, long nowNs) {
        if (hasWaited) {
            session.addLatency(nowNs - sentNs);
        }
    }

    private void onEnded(
            ClientSession session,
            SessionProposal proposal,
            @Nullable ProposalResult result,
            @Nullable Throwable failure) {
        if (hasWaited && !proposal.wasRepeated()) { // an outage says nothing about the next calls
            recordLatency(session, kind.requests.nowNs());
        }
        if (failure instanceof FlotillaException.GroupDestroyed) {
            kind.pool.discard(groupId, session.id());
        }
        if (failure == null) {
            complete(result);
        } else if (failure instanceof FlotillaException.SessionExpired) {
            boolean moves = proposal.mayChangeSession();
            if (moves) {
                submit(proposal.command(), kind.requests.nowNs(), proposal.sequence());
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

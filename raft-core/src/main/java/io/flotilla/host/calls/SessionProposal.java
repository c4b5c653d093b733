package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.engine.flow.Timings;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.SessionAttempt;
import java.util.Arrays;

/**
 * Proposes a session entry until it is applied. The group deduplicates repeated entries. An attempt has the whole
 * timeout, because a repetition would only queue behind a slow entry. The router ends the attempt if it is lost.
 */
public class SessionProposal extends RetriedRequest<ProposalResult> {
    /** The entry fills this array from {@link #offset} on. */
    private final byte[] entry;

    private final int offset;
    private boolean usesReserve;
    private int attempts;

    public SessionProposal(RequestPort requests, long groupId, byte[] entry, Effect effect) {
        this(requests, groupId, entry, 0, effect);
    }

    SessionProposal(RequestPort requests, long groupId, byte[] entry, int offset, Effect effect) {
        super(requests, groupId, effect);
        this.entry = entry;
        this.offset = offset;
    }

    @Override
    protected final SessionAttempt newAttempt(long timeoutNs) {
        SessionAttempt attempt = new SessionAttempt(groupId, entry, offset, timeoutNs);
        attempt.setUsesReserve(usesReserve);
        if (attempts++ > 0 && isAwaited()) {
            attempt.allowOverdraft();
        }
        return attempt;
    }

    /**
     * Whether calls wait for this session's window. They may have taken the memory that this proposal had before its
     * pause, and give it back only when the window moves.
     */
    boolean isAwaited() {
        return false;
    }

    /** Called without a lock when a later command has been applied; see {@link CommandOrder}. */
    void onPassed() {}

    /** Whether the command may be proposed again in another session, after its own has expired. */
    boolean mayChangeSession() {
        return !mayHaveRunEarlier();
    }

    /** Call it once the proposal has ended. */
    final boolean wasRepeated() {
        return attempts > 1;
    }

    /** See {@link SessionAttempt#usesReserve}. Call it before the start. */
    final void setUsesReserve(boolean value) {
        usesReserve = value;
    }

    /** A caller that could send a small command elsewhere needs to learn early that it has found no leader. */
    @Override
    protected final boolean hasLongAttempts() {
        return !hasReservedTime() || isLarge();
    }

    /** A leader has shed the entry, because it would miss its deadline. The pieces of a large one may be lost. */
    @Override
    protected final boolean isHopeless(FlotillaException failure) {
        return failure instanceof FlotillaException.DeadlineExceeded
                && failure.outcome() == Outcome.NOT_APPLIED
                && !hasReservedTime()
                && !isLarge();
    }

    private boolean isLarge() {
        return Timings.transferAllowanceNs(entry.length - offset) > 0;
    }

    /** Starts the proposal with an attempt that is part of a run, and so is not offered. Returns that attempt. */
    final SessionAttempt startInRun(long timeoutNs, long startNs) {
        SessionAttempt part = (SessionAttempt) nextAttempt(begin(timeoutNs, startNs), startNs);
        part.start(startNs);
        return part;
    }

    final long sequence() {
        return SessionEntry.sequence(entry, offset);
    }

    /** The error for a command that is not repeated, because a later one has been applied. */
    final FlotillaException passedError(FlotillaException last) {
        return new FlotillaException.LeadershipLost(
                outcome(),
                "a later command of group " + groupId + " was applied, so this one was not sent again after: "
                        + last.getMessage() + "; use sessions().propose for commands that need no order");
    }

    /** Returns a copy of the user's command. */
    final byte[] command() {
        return Arrays.copyOfRange(entry, offset + SessionEntry.HEADER_LENGTH, entry.length);
    }
}

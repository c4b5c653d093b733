package io.flotilla.host.calls;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.codec.SessionEntry;
import io.flotilla.engine.flow.Timings;
import io.flotilla.model.EntryKind;
import io.flotilla.request.Proposal;
import java.util.Arrays;

/** Proposes a session entry until it is applied. The group deduplicates repeated entries. */
public class SessionProposal extends RetriedRequest<ProposalResult> {
    private final byte[] entry;
    private boolean usesReserve;
    private int attempts;

    public SessionProposal(RequestPort requests, long groupId, byte[] entry, Effect effect) {
        super(requests, groupId, effect);
        this.entry = entry;
    }

    @Override
    protected final Proposal newAttempt(long timeoutNs) {
        Proposal attempt = new Proposal(groupId, EntryKind.SESSION, entry, timeoutNs, Routing.FORWARD, 0);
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

    /** Call it once the proposal has ended. */
    final boolean wasRepeated() {
        return attempts > 1;
    }

    /** See {@link Proposal#usesReserve}. Call it before the start. */
    final void setUsesReserve(boolean value) {
        usesReserve = value;
    }

    /** A retry would send a large command again from its first byte. */
    @Override
    protected final boolean hasLongAttempts() {
        return Timings.transferAllowanceNs(entry.length) > 0;
    }

    /** Returns a copy of the user's command. */
    final byte[] command() {
        return Arrays.copyOfRange(entry, SessionEntry.HEADER_LENGTH, entry.length);
    }
}

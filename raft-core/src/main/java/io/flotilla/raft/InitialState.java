package io.flotilla.raft;

import io.flotilla.model.HardState;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.TermRuns;
import java.util.List;

/**
 * The durable state that a replica starts from, as recovered by its log store.
 *
 * @param hardState term, vote, commit hint
 * @param terms terms and index range of the durable log; the protocol takes ownership
 * @param lastWriteId highest writeId of the durable log; the next is one more
 * @param memberships the memberships that a log truncation could still restore, ascending by index; the last is
 *     current; at least one
 * @param appliedIndex the state machine's applied index, a lower bound for the commit index
 */
public record InitialState(
        HardState hardState, TermRuns terms, long lastWriteId, List<MembershipEntry> memberships, long appliedIndex) {
    /** Creates the state for a log that has only its bootstrap membership. */
    public InitialState(
            HardState hardState, TermRuns terms, long lastWriteId, Membership membership, long appliedIndex) {
        this(hardState, terms, lastWriteId, List.of(new MembershipEntry(0, 0, membership)), appliedIndex);
    }

    /** Returns a copy with another applied index. */
    public InitialState withAppliedIndex(long index) {
        return new InitialState(hardState, terms, lastWriteId, memberships, index);
    }
}

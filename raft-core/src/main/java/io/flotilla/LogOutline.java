package io.flotilla;

import java.util.List;

/**
 * The terms and the last command of a stored log, from which two replicas can find where their histories part.
 * Immutable.
 *
 * @param terms where each of its last terms ends, in ascending order. Each history has at most eight
 * @param lastCommandIndex no later entry is a command; 0 if there is none. It is an upper bound if the last command has
 *     been compacted
 */
public record LogOutline(List<TermEnd> terms, long lastCommandIndex) {
    /**
     * The last entry of one term.
     *
     * @param term the term
     * @param index the index of that entry
     */
    public record TermEnd(long term, long index) {}

    public LogOutline {
        terms = List.copyOf(terms);
    }

    /**
     * Returns the last index up to which two logs of one group are known to be equal; 0 if their outlines share no
     * term. Entries with the same term and index have the same predecessors (thesis §3.5).
     */
    public long lastSharedIndex(LogOutline other) {
        long shared = 0;
        for (TermEnd own : terms) {
            for (TermEnd theirs : other.terms) {
                if (own.term == theirs.term) {
                    shared = Math.max(shared, Math.min(own.index, theirs.index));
                }
            }
        }
        return shared;
    }
}

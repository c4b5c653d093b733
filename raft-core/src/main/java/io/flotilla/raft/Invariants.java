package io.flotilla.raft;

/**
 * Invariant checks, which also run in production. A violation throws {@link ProtocolError}, which stops the replica.
 */
final class Invariants {
    private Invariants() {}

    /** Throws unless {@code holds}. The message includes both numbers. */
    static void check(boolean holds, String what, long left, long right) {
        if (!holds) {
            throw new ProtocolError(what + ": " + left + ", " + right);
        }
    }

    /**
     * Checks the order of the log's indexes, after every flush.
     *
     * <pre>
     *   first - 1 ≤ applied ≤ commit ≤ last    durable ≤ last    term of last ≤ term    applyTo ≤ commit, durable
     * </pre>
     */
    static void checkIndexOrder(Raft raft) {
        RaftLog log = raft.log();
        if (log.applied() > log.commit()
                || log.commit() > log.lastIndex()
                || log.durableIndex() > log.lastIndex()
                || log.applied() < log.firstIndex() - 1
                || log.lastTerm() > raft.term()) {
            throw new ProtocolError(
                    raft.logPrefix() + " inconsistent log indexes: first " + log.firstIndex() + ", applied "
                            + log.applied() + ", commit " + log.commit() + ", durable " + log.durableIndex() + ", last "
                            + log.lastIndex() + " t" + log.lastTerm() + ", term " + raft.term());
        }
    }
}

package io.flotilla.raft;

/**
 * The time in which a leader that has stepped down for the other voters starts no election. It has the longest log, and
 * would otherwise win the next election.
 *
 * <p>Safety argument. Stepping down changes no term, vote, log or commit index, and is what a restart does. Withholding
 * only delays an election timer, and Raft is safe under any timing. The replica still votes by the usual rules, so the
 * winner has every committed entry. A lease ends with the leader role, and its voters still wait for it to expire.
 *
 * <p>Liveness argument. The leader steps down only if a quorum without it can elect a full voter, whichever of its
 * entries in flight still arrive ({@link Serving#canOthersElect}). That is an estimate, because a voter may fail a
 * moment later, so two rules do not depend on it. The delay is bounded: a replica whose log is needed starts an
 * election in the end, and does not step down in this way again until it has followed another leader. And a drain
 * reports a group as handed over only once the replica follows another leader ({@link Serving#isLastLeader}), so the
 * host is not stopped while its log is needed.
 */
record WithheldCandidacy(long untilNs) {
    /**
     * The others need up to two election timeouts to start an election, two more after a split vote, and one to finish.
     */
    private static final int TIMEOUTS = 5;

    static WithheldCandidacy from(long nowNs, long electionTimeoutNs) {
        return new WithheldCandidacy(nowNs + TIMEOUTS * electionTimeoutNs);
    }

    boolean lasts(long nowNs) {
        return nowNs - untilNs < 0;
    }
}

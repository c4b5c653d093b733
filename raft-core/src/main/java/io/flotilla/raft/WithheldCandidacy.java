package io.flotilla.raft;

/**
 * The time in which a leader that has stepped down for the other voters starts no election. It has the longest log, and
 * would otherwise win the next election.
 *
 * <p>Safety argument. Stepping down changes no term, vote, log or commit index, and is what a restart does. Withholding
 * only delays an election timer, and Raft is safe under any timing. The replica still votes by the usual rules, so the
 * winner has every committed entry. A lease ends with the leader role, and its voters still wait for it to expire.
 *
 * <p>Liveness argument. The delay is bounded, so a replica whose log is needed starts an election in the end. It does not
 * step down in this way again until it has followed another leader.
 */
record WithheldCandidacy(long untilNs) {
    /** The others need up to two election timeouts to start an election, two more after a split vote, and one to finish. */
    private static final int TIMEOUTS = 5;

    static WithheldCandidacy from(long nowNs, long electionTimeoutNs) {
        return new WithheldCandidacy(nowNs + TIMEOUTS * electionTimeoutNs);
    }

    boolean lasts(long nowNs) {
        return nowNs - untilNs < 0;
    }
}

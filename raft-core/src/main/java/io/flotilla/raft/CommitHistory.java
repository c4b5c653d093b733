package io.flotilla.raft;

/** Two samples of a leader's commit index, from which it tells what was committed a short while ago. */
final class CommitHistory {
    private final long periodNs;
    private long olderIndex;
    private long newerIndex;
    private long sampledNs;

    CommitHistory(long periodNs, long commitIndex, long nowNs) {
        this.periodNs = periodNs;
        olderIndex = commitIndex;
        newerIndex = commitIndex;
        sampledNs = nowNs;
    }

    /** Called before the commit index rises above {@code commitIndex}. */
    void beforeCommit(long commitIndex, long nowNs) {
        if (nowNs - sampledNs >= periodNs) {
            olderIndex = earlierIndex(commitIndex, nowNs);
            newerIndex = commitIndex;
            sampledNs = nowNs;
        }
    }

    /** The commit index of one to three periods ago, given the current one. */
    long earlierIndex(long commitIndex, long nowNs) {
        long ageNs = nowNs - sampledNs;
        return ageNs < periodNs ? olderIndex : ageNs < 2 * periodNs ? newerIndex : commitIndex;
    }
}

package io.flotilla.replica;

import io.flotilla.model.internal.Message;

/**
 * Measures how long a replica's committed entries wait until they are applied. Owned by the step worker.
 *
 * <p>A round takes the entries that are due at its start, and ends when they are applied. The lag is the length of the
 * last round, or the age of the current one if that is more. After a start or a gap in the leader's messages, the age
 * of the due entries is unknown, and so is the lag until they are applied.
 */
final class ApplyLag {
    private final long limitNs;

    /** The last index of the current round; 0 if nothing is due. */
    private long roundIndex;

    private long roundStartNs;
    private long lastRoundNs;

    /** The last entry that was committed before it arrived. It is due at once; others are due when they are stored. */
    private long missedIndex;

    private boolean knowsCommit;
    private long heardNs;

    ApplyLag(long limitNs) {
        this.limitNs = limitNs;
    }

    /** Whether the replica has learned a leader's commit index since its start. */
    boolean knowsCommit() {
        return knowsCommit;
    }

    /** Records the leader's commit index, which arrived when the local log ended at {@code lastIndex}. */
    void onLeaderCommit(long commitIndex, long lastIndex, long nowNs) {
        boolean missed = !knowsCommit || commitIndex > lastIndex;
        missedIndex = missed ? commitIndex : Math.min(missedIndex, commitIndex);
        if (!knowsCommit || (missed && nowNs - heardNs > limitNs)) {
            roundStartNs = roundIndex == 0 ? nowNs : roundStartNs;
            roundIndex = commitIndex;
            lastRoundNs = Message.LagReport.UNKNOWN;
        }
        knowsCommit = true;
        heardNs = nowNs;
    }

    /** Returns the lag. {@code applyTo} is the last entry that is committed and stored. */
    long update(long appliedIndex, long applyTo, long nowNs) {
        if (!knowsCommit) {
            return Message.LagReport.UNKNOWN;
        }
        long dueIndex = Math.max(applyTo, missedIndex);
        if (appliedIndex >= dueIndex) {
            roundIndex = 0;
            lastRoundNs = 0;
        } else if (appliedIndex >= roundIndex) {
            lastRoundNs = roundAgeNs(nowNs);
            roundIndex = dueIndex;
            roundStartNs = nowNs;
        }
        return Math.max(lastRoundNs, roundAgeNs(nowNs));
    }

    /** When the age of the current round reaches the limit. */
    long limitReachedNs(long nowNs) {
        return nowNs + limitNs - roundAgeNs(nowNs);
    }

    boolean isWithinLimit(long lagNs) {
        return lagNs <= limitNs;
    }

    long roundIndex() {
        return roundIndex;
    }

    long roundAgeNs(long nowNs) {
        return roundIndex == 0 ? 0 : nowNs - roundStartNs;
    }
}

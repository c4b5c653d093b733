package io.flotilla.raft;

/**
 * Chooses the voters that a leader queries in a ReadIndex round: just enough for a quorum, counting the leader. It
 * prefers the lowest ids, which are the same for all groups led on a host, so their heartbeats are batched. If the
 * preferred voters are late, it queries others until they respond again. Voters that are repeatedly much faster become
 * the preferred ones.
 */
final class ReadVoters {
    private static final boolean[] NONE = {};

    /** One round in this many queries all voters, to compare their latency. */
    private static final int COMPARED_ONE_IN = 64;

    /**
     * The preferred voters are replaced after losing this many comparisons in a row. A single pause or a busy host is
     * not enough.
     */
    private static final int MAX_LOST = 8;

    /** A latency difference that is too small to count. */
    private static final long SLACK_NS = 200_000L;

    private final Raft raft;
    private final Replication replication;
    /** The voters that are queried by default. Like the other arrays, it is indexed by position in the membership. */
    private boolean[] preferred;
    /** The voters that are queried now. */
    private boolean[] asked;
    /**
     * The ReadIndex round that is used to compare latencies; 0 if there is none, or the preferred voters have answered
     * it.
     */
    private long compared;

    private long comparedAtNs;
    /** Whether the comparison began because the queried voters were late. */
    private boolean late;
    /** The quorum that answered before the preferred voters; empty for none. */
    private boolean[] faster = NONE;

    private long fasterNs;
    private int lost;

    ReadVoters(Raft raft, Replication replication) {
        this.raft = raft;
        this.replication = replication;
        preferred = replication.readQuorum(0, 0);
        asked = preferred;
    }

    /** Starts a round. If {@code all} is true, it queries all voters, and the fastest quorum confirms it. */
    void beginRound(long sequence, boolean all) {
        if (all) {
            replication.askVoters(sequence, NONE);
        } else if (sequence % COMPARED_ONE_IN == 0) {
            askAll(sequence, false);
        } else {
            replication.askVoters(sequence, asked);
        }
    }

    /** Queries all voters, because the newest round has waited too long. */
    void askOthers(long sequence) {
        askAll(sequence, true);
    }

    private void askAll(long sequence, boolean isLate) {
        if (faster.length > 0) {
            asked = faster; // the preferred voters never answered the last comparison
            onComparisonLost();
        }
        late = isLate;
        compared = sequence;
        comparedAtNs = raft.nowNs();
        replication.askVoters(sequence, NONE);
    }

    /** Whether the round has not been sent to all voters for a comparison yet. */
    boolean canAskOthers(long sequence) {
        return compared != sequence;
    }

    boolean isComparing() {
        return compared != 0;
    }

    /** Updates the latency comparison after a quorum has answered the round with sequence number {@code confirmed}. */
    void onConfirmed(long confirmed) {
        if (compared == 0 || confirmed < compared) {
            return;
        }
        long tookNs = raft.nowNs() - comparedAtNs;
        if (!replication.haveAnswered(compared, preferred)) {
            if (faster.length == 0) {
                faster = replication.readQuorum(compared, 0);
                fasterNs = tookNs;
                asked = late ? faster : asked;
            }
            return;
        }
        compared = 0;
        if (faster.length > 0 && tookNs > 2 * fasterNs + SLACK_NS) {
            onComparisonLost();
        } else {
            lost = 0;
            asked = preferred;
            faster = NONE;
        }
    }

    private void onComparisonLost() {
        if (++lost == MAX_LOST) {
            preferred = faster;
            asked = faster;
            lost = 0;
        }
        faster = NONE;
    }

    /** Stops querying a member that is unreachable. */
    void onUnreachable(long id) {
        asked = replication.readQuorum(0, id);
    }

    void onMembership() {
        preferred = replication.readQuorum(0, 0);
        asked = preferred;
        faster = NONE;
        compared = 0;
        lost = 0;
    }
}

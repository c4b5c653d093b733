package io.flotilla.sim.check;

import org.agrona.collections.Long2LongHashMap;

/**
 * The externally observed state of one replica.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class ReplicaFacts {
    final long id;
    /** Index of the host that holds it, from 0. */
    final int host;

    final Chain disk = new Chain();
    long durableTerm;
    long durableVote;
    /** The newest term in which it sent a message as the leader. */
    long ledTerm;
    /** The newest term in which it asked for votes, and the last index of its log then. */
    long stoodTerm;

    long stoodLast;
    /** Its vote in each term. */
    final Long2LongHashMap votes = new Long2LongHashMap(0);
    /** Whether its state machine is open. */
    boolean machineOpen;
    /** The number of its starts. */
    long lives;
    /** The index of the last command that its state machine applied since its last start. */
    long applied;

    /** The highest index that it could have committed in the terms that it led. */
    long mayHaveCommitted;

    long seenCommit;
    long seenApplied;
    /** Whether it has sent a message, on which others may rely. */
    boolean hasSent;
    /** Whether its disk was wiped, so that it must stay inactive. The other fields keep the state from before. */
    boolean lost;
    /**
     * Whether its host has persisted its removal, or was wiped in a run with membership changes. Another replica may
     * then take its place.
     */
    boolean gone;
    /** Whether its host has written to its log. */
    boolean written;
    /** Its host joins the group only as a witness. */
    boolean witness;

    ReplicaFacts(long id, int host) {
        this.id = id;
        this.host = host;
    }

    /** Its disk was wiped. It either starts again from an empty state, or must stay inactive. */
    void onWipe(boolean mayRestart) {
        lost |= !mayRestart;
        if (mayRestart) {
            disk.clear();
            durableTerm = 0;
            durableVote = 0;
        }
    }

    public long id() {
        return id;
    }

    /** The index of the last command that its state machine applied since its last start. */
    public long applied() {
        return applied;
    }

    /** Its durable log. */
    public Chain disk() {
        return disk;
    }

    public long durableTerm() {
        return durableTerm;
    }

    /** The newest term in which it sent a message as the leader. */
    public long ledTerm() {
        return ledTerm;
    }

    /** The newest term in which it asked for votes. */
    public long stoodTerm() {
        return stoodTerm;
    }

    public boolean isLost() {
        return lost;
    }

    /** Whether it is neither lost nor removed. */
    public boolean isThere() {
        return !lost && !gone;
    }

    /** Index of the host that holds it, from 0. */
    public int host() {
        return host;
    }
}

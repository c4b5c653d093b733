package io.flotilla.sim.check;

import org.agrona.collections.Long2LongHashMap;

/** What is known of one replica from outside. */
public final class ReplicaFacts {
    final long id;
    /** Index of the host that holds it, from 0. */
    final int host;

    final Chain disk = new Chain();
    long durableTerm;
    long durableVote;
    /** The newest term in which it spoke as leader. */
    long ledTerm;
    /** The newest term in which it asked for votes, and the last index of its log then. */
    long stoodTerm;

    long stoodLast;
    /** Whom it voted for, by term. */
    final Long2LongHashMap votes = new Long2LongHashMap(0);
    /** Its state machine was made, and not closed. */
    boolean machineOpen;
    /** Counts the lives of its state machine. */
    long lives;
    /** Index of the last command that its state machine applied in its present life. */
    long applied;

    /** Up to here it may have committed in terms that it led, as far as what was durable then allows. */
    long mayHaveCommitted;

    long seenCommit;
    long seenApplied;
    /** It has sent something: others may rely on it. */
    boolean spoke;
    /** Its disk lost everything: what is known here is what it was before, and it may take part no more. */
    boolean lost;
    /** Its host has written down that the group has removed it, or holds nothing of it any more where members change: another may take its place there. */
    boolean gone;
    /** Its host has written something of it. */
    boolean written;
    /** Its host joins the group only as a witness. */
    boolean witness;

    ReplicaFacts(long id, int host) {
        this.id = id;
        this.host = host;
    }

    public long id() {
        return id;
    }

    /** Index of the last command applied in this life of its state machine. */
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

    /** The newest term in which it spoke as leader. */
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

    /** True while others may rely on it: neither its host nor its group has given it up. */
    public boolean isThere() {
        return !lost && !gone;
    }

    /** Index of the host that holds it, from 0. */
    public int host() {
        return host;
    }
}

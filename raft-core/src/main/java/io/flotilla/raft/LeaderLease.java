package io.flotilla.raft;

/**
 * The leader's side of a lease (thesis §6.4.1). It is renewed on demand by ReadIndex rounds, so idle groups pay
 * nothing.
 *
 * <p>Safety argument. Let a round be sent at time T or later, and be answered by a quorum.
 *
 * <ol>
 *   <li>A voter counts only if, before T, it had durably stored both the current, committed membership and an entry of
 *       the leader's term. The membership alone is not enough: a voter obeys the last membership in its log, and
 *       uncommitted entries of an older term could follow the matching prefix and shorten the lease. No such entry can
 *       follow one of the leader's term, so the duration in force on each voter that counts is the leader's, D.
 *   <li>Each received the round after T, and votes for nobody for D after that, even across a restart
 *       ({@link LeaseClock}).
 *   <li>The leader votes only after stepping down, which discards this object. Any membership entry revokes the lease.
 *   <li>Every election quorum therefore contains a replica that refuses until T + D. The lease ends at T + 0.9 D, which
 *       allows clock rates to differ by 10 %.
 *   <li>Voters make an exception for a leadership transfer, so sending TimeoutNow disables leases for the term.
 *   <li>The clock is read after the read request arrived. At that instant no other leader exists, and the commit index
 *       covers every acknowledged write. A later pause only delays the answer.
 * </ol>
 */
final class LeaderLease {
    private final Raft raft;
    private final Replication replication;

    private boolean disabled;
    private boolean held;
    private long heldSinceNs;
    private boolean renewalWanted;
    /** The sequence number of the ReadIndex round that renews the lease; 0 for none. */
    private long round;

    private long roundSentNs;
    /** For each member, by position: whether it knew the lease duration before the renewal round was sent. */
    private boolean[] informed = {};

    LeaderLease(Raft raft, Replication replication) {
        this.raft = raft;
        this.replication = replication;
    }

    /** Returns whether the lease is valid now, and requests a renewal once half of it has passed. */
    boolean tryUse() {
        long durationNs = LeaseClock.durationNs(raft.membership());
        if (disabled
                || durationNs == 0
                || raft.log().memberships().currentIndex() > raft.log().commit()) {
            return false;
        }
        long nowNs = raft.leaseClock().nowNs();
        boolean renewing = round != 0 && nowNs - roundSentNs < durationNs / 2;
        renewalWanted |= !renewing && (!held || nowNs - heldSinceNs >= durationNs / 2);
        return held && nowNs - heldSinceNs < durationNs - durationNs / 10;
    }

    boolean wantsRenewal() {
        return renewalWanted;
    }

    /** Called just before a ReadIndex round is sent to all voters. */
    void onRenewalSent(long sequence) {
        renewalWanted = false;
        round = sequence;
        roundSentNs = raft.leaseClock().nowNs();
        informed = new boolean[raft.replicas().size()];
        for (int i = 0; i < informed.length; i++) {
            Progress progress = replication.progress(raft.replicas().idAt(i));
            informed[i] = progress == null || hasCurrentMembershipInForce(progress.match());
        }
    }

    /** Whether a log that matches the leader's up to {@code match} must end in the leader's membership. */
    private boolean hasCurrentMembershipInForce(long match) {
        return match >= raft.log().memberships().currentIndex() && raft.log().termAt(match) == raft.term();
    }

    /** Extends the lease if a quorum has answered the renewal. */
    void extendIfConfirmed() {
        if (round == 0) {
            return;
        }
        IndexedMembership replicas = raft.replicas();
        boolean[] answered = new boolean[informed.length];
        for (int i = 0; i < answered.length; i++) {
            Progress progress = replication.progress(replicas.idAt(i));
            answered[i] = informed[i] && (progress == null || progress.readAnswered() >= round);
        }
        if (Quorum.isQuorumActive(answered, replicas.incoming(), replicas.outgoing())) {
            held = true;
            heldSinceNs = roundSentNs;
            round = 0;
        }
    }

    /** Gives up the lease and any renewal in flight. */
    void revoke() {
        held = false;
        renewalWanted = false;
        round = 0;
    }

    /** Gives up leases for the rest of the term. */
    void disable() {
        revoke();
        disabled = true;
    }
}

package io.flotilla.raft;

/**
 * A leader's linearizable reads: the rounds of {@link ReadIndex}, the {@link ReadVoters} that they query, and the
 * {@link LeaderLease} that they renew.
 */
final class LeaderReads {
    /**
     * A ReadIndex round with this many callers queries all voters, because the lower latency is worth the extra
     * messages.
     */
    private static final int MANY_READS = 8;

    /** How long a ReadIndex round waits for the chosen voters before it queries all of them. */
    private static final long READ_TIMEOUT_NS = 5_000_000L;

    final ReadIndex rounds;
    final ReadVoters voters;
    final LeaderLease lease;

    private final Raft raft;
    private final Replication replication;

    LeaderReads(Raft raft, Replication replication) {
        this.raft = raft;
        this.replication = replication;
        rounds = new ReadIndex(raft);
        voters = new ReadVoters(raft, replication);
        lease = new LeaderLease(raft, replication);
    }

    /** Starts a round if reads or the lease need one, and serves the reads that a quorum has confirmed. */
    void flush(boolean hasCommittedInTerm) {
        if ((rounds.hasGathered() || lease.wantsRenewal()) && hasCommittedInTerm) {
            boolean hasMany = rounds.gatheredCallers() >= MANY_READS;
            long sequence = rounds.beginRound(raft.log().commit());
            raft.observer().onReadRound(sequence);
            voters.beginRound(sequence, hasMany || lease.wantsRenewal());
            if (lease.wantsRenewal()) {
                lease.onRenewalSent(sequence);
            }
        }
        lease.extendIfConfirmed();
        if (rounds.pendingSequence() != 0 || voters.isComparing()) {
            long confirmed = replication.confirmedReadRound(rounds.sequence());
            voters.onConfirmed(confirmed);
            rounds.confirm(confirmed);
        }
    }

    /** Whether a round is pending and some voters have not been queried. */
    boolean canAskOthers() {
        return rounds.pendingSequence() != 0 && voters.canAskOthers(rounds.sequence());
    }

    void askOthersIfLate() {
        if (canAskOthers() && raft.nowNs() - rounds.waitingSinceNs() >= READ_TIMEOUT_NS) {
            voters.askOthers(rounds.sequence());
        }
    }

    void onMembership() {
        voters.onMembership();
        lease.revoke();
    }
}

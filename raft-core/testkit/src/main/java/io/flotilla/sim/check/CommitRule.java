package io.flotilla.sim.check;

import io.flotilla.sim.World;

/**
 * {@link Invariant#COMMIT_RULE} (thesis §3.6.2): an entry is committed only if a quorum has stored it and an entry of
 * the leader's term. The leader's own disk need not have it. Entry 1, the initial membership, is committed by the
 * bootstrap.
 */
final class CommitRule implements Checker.OnCommit {
    private static final long FOUNDING = 1;

    @Override
    public void onCommit(World world, GroupFacts group, ReplicaFacts reporter, long index, long term, Chain source) {
        if (!group.isOnQuorum(source, index)) {
            throw world.violated(
                    Invariant.COMMIT_RULE,
                    group + " replica " + reporter.id + " commits " + index + " in term " + term + ", which "
                            + group.holders(source, index) + " have durably; members are "
                            + group.members(source, index));
        }
        boolean alone = group.members(source, index).isAlone();
        if (!alone && index > FOUNDING && index > reporter.mayHaveCommitted && source.term(index) != term) {
            long covered = group.quorumIndexOf(term);
            if (covered < index) {
                throw world.violated(
                        Invariant.COMMIT_RULE,
                        group + " replica " + reporter.id + " commits " + index + " of term " + source.term(index)
                                + " in term " + term + " by counting alone; of its term a quorum has up to " + covered);
            }
        }
    }
}

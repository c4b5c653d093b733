package io.flotilla.sim.check;

import io.flotilla.model.EntryBlock;
import io.flotilla.sim.World;

/**
 * {@link Invariant#COMMITTED_STAYS} and {@link Invariant#NO_HOLES}: a committed entry stays durable on a quorum, and
 * on every replica that knows of its commit. Logs have no gaps.
 */
final class CommittedStays implements Checker.BeforeAppend, Checker.AfterWrite {
    /** The highest committed index that the write overwrites or truncates; 0 for none. */
    private long replaced;

    @Override
    public void beforeAppend(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block) {
        if (block.firstIndex() > replica.disk.last() + 1) {
            throw world.violated(
                    Invariant.NO_HOLES,
                    group + " replica " + replica.id + " saves " + block + " after " + replica.disk.last());
        }
        long index = Math.min(replica.disk.last(), group.committed.last());
        while (index >= block.firstIndex() && !replica.disk.agrees(group.committed, index)) {
            index--;
        }
        if (index >= block.firstIndex()) {
            replaced = Math.max(replaced, index);
        }
    }

    @Override
    public void afterWrite(World world, GroupFacts group, ReplicaFacts replica) {
        long mustBe = replaced;
        replaced = 0;
        // On a slow disk, a truncation can land after others have committed the entries, without this replica's
        // knowledge.
        long known = Math.min(mustBe, Math.max(replica.seenCommit, replica.applied));
        if (mustBe != 0
                && (!replica.disk.agrees(group.committed, known) || !group.isOnQuorum(group.committed, mustBe))) {
            throw world.violated(
                    Invariant.COMMITTED_STAYS,
                    group + " replica " + replica.id + " has a log up to " + replica.disk.last()
                            + " that is no longer as committed up to " + mustBe);
        }
    }
}

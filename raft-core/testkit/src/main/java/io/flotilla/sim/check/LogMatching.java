package io.flotilla.sim.check;

import io.flotilla.model.EntryBlock;
import io.flotilla.sim.World;

/**
 * {@link Invariant#LOG_MATCHING} (thesis Figure 3.2): logs that have an entry of the same index and term are equal up
 * to it.
 */
final class LogMatching implements Checker.AfterAppend {
    @Override
    public void afterAppend(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block) {
        for (long index = block.firstIndex(); index <= block.lastIndex(); index++) {
            long hash = replica.disk.hash(index);
            if (group.prefixHashes.record(index, block.term(), hash) != hash) {
                throw world.violated(
                        Invariant.LOG_MATCHING,
                        group + " replica " + replica.id + " has another entry, or another history, at index " + index
                                + " of term " + block.term());
            }
        }
    }
}

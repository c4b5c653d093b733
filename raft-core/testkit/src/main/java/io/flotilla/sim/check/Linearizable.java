package io.flotilla.sim.check;

import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;

/**
 * {@link Invariant#LINEARIZABLE} and {@link Invariant#FRESH_READS}, checked by log index. A write takes effect at its
 * index, and a read right after its replica's applied index. That order must agree with the real-time order of the
 * operations, and a read must see all that was committed when it began.
 */
final class Linearizable implements Checker.OnCall, Checker.OnAnswer {
    private final org.agrona.collections.Long2LongHashMap newest = new org.agrona.collections.Long2LongHashMap(0);

    @Override
    public void onCall(World world, GroupFacts group, Operation operation) {
        operation.seenBefore(Math.max(newest.get(group.id), operation.isRead() ? group.committedCommand : 0));
    }

    @Override
    public void onAnswer(World world, GroupFacts group, Operation operation) {
        if (!operation.succeeded() || operation.kind() == Operation.Kind.STALE_READ) {
            return;
        }
        long index = operation.index();
        boolean inOrder = operation.isRead() ? index >= operation.mustSee() : index > operation.mustSee();
        if (!inOrder && !operation.isRepeat()) {
            throw world.violated(
                    operation.isRead() ? Invariant.FRESH_READS : Invariant.LINEARIZABLE,
                    group + ": " + operation + " happened at " + index
                            + ", before it was called something had happened at " + operation.mustSee());
        }
        if (index > newest.get(group.id)) {
            newest.put(group.id, index);
        }
    }
}

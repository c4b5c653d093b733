package io.flotilla.sim.check;

import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads of one state machine instance are monotonic: a stale read is no older than any read of that instance that
 * completed before it began.
 */
final class MonotonicReads implements Checker.OnCall, Checker.OnAnswer {
    /** The highest index that was read from one instance of a replica's state machine. */
    private record Shown(ReplicaFacts replica, long life, long index) {}

    private final Map<ReplicaFacts, Shown> newest = new HashMap<>();
    /** The reads in flight, with the highest index read before each began. */
    private final Map<Operation, Shown> asked = new HashMap<>();

    @Override
    public void onCall(World world, GroupFacts group, Operation operation) {
        if (operation.kind() != Operation.Kind.PROPOSE) {
            ReplicaFacts replica = group.on((int) operation.host() - 1);
            if (replica != null) {
                asked.put(operation, newest(replica));
            }
        }
    }

    @Override
    public void onAnswer(World world, GroupFacts group, Operation operation) {
        Shown before = asked.remove(operation);
        if (before == null || !operation.succeeded()) {
            return;
        }
        ReplicaFacts replica = before.replica;
        if (before.life != replica.lives || group.on(replica.host) != replica) {
            return;
        }
        if (operation.index() < before.index) {
            throw world.violated(
                    Invariant.FRESH_READS,
                    group + ": " + operation + " at replica " + replica.id + " saw " + operation.index() + ", and "
                            + before.index + " had been read there before");
        }
        if (operation.index() > newest(replica).index) {
            newest.put(replica, new Shown(replica, replica.lives, operation.index()));
        }
    }

    private Shown newest(ReplicaFacts replica) {
        Shown last = newest.get(replica);
        return last != null && last.life == replica.lives ? last : new Shown(replica, replica.lives, 0);
    }
}

package io.flotilla.sim.check;

import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import java.util.HashMap;
import java.util.Map;
import org.agrona.collections.Long2LongHashMap;

/**
 * {@link Invariant#LEASE}. A linearizable read that succeeds although its host received no frame meanwhile was served
 * from a lease. Its replica must have been the newest leader when the read began. This finds overlapping leaders even if
 * the new one has written nothing yet; {@link Linearizable} checks the value of every read.
 */
final class LeaseReads implements Checker.OnLeader, Checker.OnCall, Checker.OnAnswer {
    private record Start(long atNs, ReplicaFacts replica, long newestTerm) {}

    /** By group: the highest term that has had a leader. */
    private final Long2LongHashMap newestTerms = new Long2LongHashMap(0);

    private final Map<Operation, Start> reads = new HashMap<>();

    @Override
    public void onLeader(World world, GroupFacts group, ReplicaFacts replica, long term) {
        newestTerms.put(group.id, Math.max(term, newestTerms.get(group.id)));
    }

    @Override
    public void onCall(World world, GroupFacts group, Operation operation) {
        ReplicaFacts replica = group.on((int) operation.host() - 1);
        if (world.shape().is(Setting.LEASE_MS) && operation.isRead() && replica != null && !isAlone(group, replica)) {
            reads.put(operation, new Start(world.nowNs(), replica, newestTerms.get(group.id)));
        }
    }

    @Override
    public void onAnswer(World world, GroupFacts group, Operation operation) {
        Start start = reads.remove(operation);
        if (start == null || !operation.succeeded() || isAlone(group, start.replica)) {
            return;
        }
        SimHost host = world.host(operation.host());
        if (world.hosts().stream().allMatch(other -> host.heardNs(other) < start.atNs)) {
            world.facts().count(Coverage.LEASE_READ);
            if (start.replica.ledTerm < start.newestTerm) {
                throw world.violated(
                        Invariant.LEASE,
                        group + ": " + host + " served " + operation + " from a lease of term " + start.replica.ledTerm
                                + ", but term " + start.newestTerm + " already had a leader");
            }
        }
    }

    private static boolean isAlone(GroupFacts group, ReplicaFacts replica) {
        return group.members(replica.disk, replica.disk.last()).stayingAgree(id -> id == replica.id);
    }
}

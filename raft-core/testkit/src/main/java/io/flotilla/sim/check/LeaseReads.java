package io.flotilla.sim.check;

import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import java.util.HashMap;
import java.util.Map;

/**
 * {@link Invariant#LEASE}. A linearizable read that succeeds although its host received no frame meanwhile was served
 * from a lease. Its replica must have been the newest leader when the read began. This finds overlapping leaders even
 * if the new one has written nothing yet; {@link Linearizable} checks the value of every read.
 *
 * <p>On a stage, reads may be forwarded, so the state machine that serves a read reports it.
 */
final class LeaseReads implements Checker.OnLeader, Checker.OnLookup, Checker.OnCall, Checker.OnAnswer {
    private record Start(long atNs, ReplicaFacts replica, long newestTerm) {}

    private final Map<Operation, Start> reads = new HashMap<>();

    @Override
    public void onLeader(World world, GroupFacts group, ReplicaFacts replica, long term) {
        if (term > group.newestLeaderTerm(world.nowNs())) {
            group.leaderTermsByTime.put(world.nowNs(), term);
        }
    }

    @Override
    public void onLookup(World world, GroupFacts group, ReplicaFacts replica, long readBeganNs) {
        long newestTerm = group.newestLeaderTerm(readBeganNs - 1);
        if (replica.durableTerm < newestTerm) {
            throw world.violated(
                    Invariant.LEASE,
                    group + " replica " + replica.id + " serves a read in term " + replica.durableTerm + ", but term "
                            + newestTerm + " had a leader before the read began");
        }
    }

    @Override
    public void onCall(World world, GroupFacts group, Operation operation) {
        ReplicaFacts replica = group.on((int) operation.host() - 1);
        if (world.shape().is(Setting.LEASE_MS) && operation.isRead() && replica != null && !isAlone(group, replica)) {
            reads.put(operation, new Start(world.nowNs(), replica, group.newestLeaderTerm(world.nowNs())));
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

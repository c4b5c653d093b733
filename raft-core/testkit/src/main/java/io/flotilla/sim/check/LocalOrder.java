package io.flotilla.sim.check;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;

/**
 * {@link Invariant#LOCAL_ORDER} and {@link Invariant#STAYS_UP}: the indexes that a replica reports are in order, and
 * never decrease while it runs. No replica fails without an injected fault.
 */
final class LocalOrder implements Checker.OnLook {
    @Override
    public void onLook(World world, SimHost host, GroupFacts group, ReplicaFacts replica) {
        NodeHost node = host.node();
        if (node == null) {
            return;
        }
        GroupInfo info;
        try {
            info = node.info(group.id);
        } catch (FlotillaException.UnknownGroup e) {
            return; // it was stopped with its last write in flight
        }
        if (info.replicaId() == replica.id) {
            if (replica.witness && info.has(ProblemKind.STARTING)) {
                // An install restarts a replica. A full one reports that through its new state machine.
                world.facts().onStart(group.id, replica.id);
            }
            judge(world, replica, info, host.isExcused());
        }
    }

    static void judge(World world, ReplicaFacts replica, GroupInfo info, boolean excused) {
        if (info.appliedIndex() > info.commitIndex() && info.commitIndex() > 0) {
            throw world.violated(Invariant.LOCAL_ORDER, "applied beyond commit: " + info);
        }
        if (info.commitIndex() > info.lastIndex() || info.firstIndex() > info.lastIndex() + 1) {
            throw world.violated(Invariant.LOCAL_ORDER, "pointers are not in order: " + info);
        }
        if (info.commitIndex() < replica.seenCommit || info.appliedIndex() < replica.seenApplied) {
            throw world.violated(
                    Invariant.LOCAL_ORDER,
                    "commit or applied fell from " + replica.seenCommit + ", " + replica.seenApplied + ": " + info);
        }
        replica.seenCommit = info.commitIndex();
        replica.seenApplied = info.appliedIndex();
        if ((info.has(ProblemKind.REPLICA_FAILED) || info.replicaRole() == ReplicaRole.FAILED) && !excused) {
            throw world.violated(Invariant.STAYS_UP, "a replica failed for no reason: " + info);
        }
    }
}

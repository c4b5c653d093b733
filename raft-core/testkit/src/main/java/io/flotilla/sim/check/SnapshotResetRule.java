package io.flotilla.sim.check;

import io.flotilla.model.LogStart;
import io.flotilla.sim.World;

/**
 * {@link Invariant#NOTHING_LEFT_OUT} (Ongaro 2014, Figure 5.3): a snapshot resets a log only to a committed entry that
 * the log lacks.
 */
final class SnapshotResetRule implements Checker.OnBegin {
    @Override
    public void onBegin(World world, GroupFacts group, ReplicaFacts replica, LogStart start) {
        String what = group + " replica " + replica.id + " has a log up to " + replica.disk.last()
                + ", which begins anew behind " + start;
        if (group.committed.term(start.index()) != start.term()) {
            throw world.violated(Invariant.NOTHING_LEFT_OUT, what + "; another entry is committed there");
        }
        if (replica.disk.agrees(group.committed, start.index())) {
            throw world.violated(Invariant.NOTHING_LEFT_OUT, what + "; it had that entry, and what follows it");
        }
    }
}

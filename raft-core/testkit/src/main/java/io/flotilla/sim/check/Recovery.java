package io.flotilla.sim.check;

import io.flotilla.sim.World;
import io.flotilla.spi.RecoveredLog;

/** {@link Invariant#RECOVERY}: after a crash, a store recovers exactly the data that had become durable. */
final class Recovery implements Checker.OnOpen {
    @Override
    public void onOpen(World world, GroupFacts group, ReplicaFacts replica, RecoveredLog recovered) {
        long last = recovered.terms().lastIndex();
        if (recovered.hardState().term() != replica.durableTerm
                || recovered.hardState().vote() != replica.durableVote
                || last != replica.disk.last()
                || recovered.terms().lastTerm() != replica.disk.term(last)) {
            throw world.violated(
                    Invariant.RECOVERY,
                    group + " replica " + replica.id + " finds " + recovered.hardState() + " and a log up to " + last
                            + "; durable were term " + replica.durableTerm + ", vote " + replica.durableVote
                            + ", a log up to " + replica.disk.last());
        }
    }
}

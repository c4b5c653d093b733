package io.flotilla.sim.check;

import io.flotilla.codec.MessageScan;
import io.flotilla.sim.World;

/** {@link Invariant#ISOLATION}: a group's messages carry its current incarnation, and go from one member to another. */
final class Isolation implements Checker.OnSend {
    @Override
    public void onSend(World world, GroupFacts group, ReplicaFacts replica, MessageScan message) {
        if (message.groupUid() != group.groupUid) {
            throw world.violated(
                    Invariant.ISOLATION,
                    group + " replica " + replica.id + " speaks for another incarnation of the group");
        }
        if (message.to() == message.from() || message.to() > group.highestReplicaId()) {
            throw world.violated(Invariant.ISOLATION, group + " replica " + replica.id + " speaks to " + message.to());
        }
    }
}

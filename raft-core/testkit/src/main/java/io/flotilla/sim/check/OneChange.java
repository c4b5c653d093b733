package io.flotilla.sim.check;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import java.util.Set;
import java.util.TreeSet;

/**
 * {@link Invariant#ONE_CHANGE} (thesis §4.3) and {@link Invariant#GONE_FOR_GOOD}: a membership entry follows a
 * committed one. Voters change only through a joint entry, which the next one ends. A new member has an unused id.
 */
final class OneChange implements Checker.AfterAppend {
    @Override
    public void afterAppend(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block) {
        if (block.kind() != EntryKind.MEMBERSHIP || block.lastIndex() <= group.inheritedIndex) {
            return;
        }
        Members next = group.members(replica.disk, block.lastIndex());
        Members last = group.members(replica.disk, block.firstIndex() - 1);
        if (last.index() > 0 && !group.isOnQuorum(replica.disk, last.index())) {
            throw broken(world, group, replica, last, next, "before that is committed");
        }
        if (!isStep(last.membership(), next.membership())) {
            throw broken(world, group, replica, last, next, "in one step");
        }
        if (last.index() > 0 && !areNew(last.membership(), next.membership())) {
            throw world.violated(Invariant.GONE_FOR_GOOD, group + " gives an id a second time: " + last + ", " + next);
        }
    }

    private static Violation broken(
            World world, GroupFacts group, ReplicaFacts replica, Members last, Members next, String how) {
        return world.violated(
                Invariant.ONE_CHANGE,
                group + " replica " + replica.id + " has members " + last + ", and then " + next + ", " + how);
    }

    private static boolean isStep(Membership last, Membership next) {
        if (!next.isJoint()) {
            return next.voters().equals(last.voters()) && next.witnesses().equals(last.witnesses());
        }
        Set<Long> deciding = new TreeSet<>(last.voters().keySet());
        deciding.addAll(last.witnesses().keySet());
        return !last.isJoint() && next.outgoing().equals(deciding);
    }

    private static boolean areNew(Membership last, Membership next) {
        return next.highestReplicaId() >= last.highestReplicaId()
                && next.members().entrySet().stream()
                        .allMatch(member -> member.getKey() > last.highestReplicaId()
                                || (last.members().containsKey(member.getKey())
                                        && last.members()
                                                .get(member.getKey())
                                                .hostId()
                                                .equals(member.getValue().hostId())));
    }
}

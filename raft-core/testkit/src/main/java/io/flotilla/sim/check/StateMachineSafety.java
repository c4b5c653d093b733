package io.flotilla.sim.check;

import io.flotilla.sim.World;

/**
 * {@link Invariant#STATE_MACHINE_SAFETY} (thesis Figure 3.2) and {@link Invariant#DETERMINISM}: every state machine
 * instance applies the committed commands in order, once and without gaps. At equal indexes, all have the same state
 * and result.
 */
final class StateMachineSafety implements Checker.OnApply {
    @Override
    public void onApply(
            World world, GroupFacts group, ReplicaFacts replica, long index, long command, long state, long answer) {
        if (index <= replica.applied) {
            throw world.violated(
                    Invariant.STATE_MACHINE_SAFETY,
                    name(group, replica) + " applies " + index + " after " + replica.applied);
        }
        for (long skipped = replica.applied + 1; skipped < index; skipped++) {
            if (group.committed.command(skipped) != 0) {
                throw world.violated(
                        Invariant.STATE_MACHINE_SAFETY, name(group, replica) + " skips the command at " + skipped);
            }
        }
        if (group.committed.command(index) != command) {
            throw world.violated(
                    Invariant.STATE_MACHINE_SAFETY,
                    name(group, replica) + " applies at " + index + " what is not committed there");
        }
        if (index > replica.disk.last()) {
            throw world.violated(
                    Invariant.STATE_MACHINE_SAFETY,
                    name(group, replica) + " applies " + index + ", which is not durable here");
        }
        if (state != 0 && group.stateAt((int) index, state) != state) {
            throw world.violated(Invariant.DETERMINISM, name(group, replica) + " has another state at " + index);
        }
        if (group.answerAt((int) index, answer) != answer) {
            throw world.violated(Invariant.DETERMINISM, name(group, replica) + " gives another answer at " + index);
        }
    }

    private static String name(GroupFacts group, ReplicaFacts replica) {
        return group + " replica " + replica.id;
    }
}

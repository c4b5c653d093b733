package io.flotilla.sim.check;

import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import org.agrona.collections.LongHashSet;

/**
 * {@link Invariant#ACKNOWLEDGED_STAYS}, {@link Invariant#NO_PHANTOMS} and part of {@link Invariant#CALLS_END}. An
 * acknowledged command is committed at its index, with its term and result. A rejected one is never committed. No
 * proposal is committed twice.
 */
final class AckedIsCommitted implements Checker.OnAnswer, Checker.OnCommit {
    private final LongHashSet refused = new LongHashSet();
    private final LongHashSet committed = new LongHashSet();

    @Override
    public void onAnswer(World world, GroupFacts group, Operation operation) {
        if (operation.kind() != Operation.Kind.PROPOSE) {
            return;
        }
        if (operation.succeeded()) {
            acknowledged(world, group, operation);
            if (operation.isRepeat()) {
                world.facts().count(Coverage.REPEAT_ANSWERED);
            }
        } else if (operation.appliedWithoutResult()) {
            world.expect(
                    committed.contains(operation.command()),
                    Invariant.ACKNOWLEDGED_STAYS,
                    group + ": " + operation + " was reported as applied and is not committed");
        } else if (operation.refused()) {
            if (committed.contains(operation.command())) {
                throw world.violated(Invariant.NO_PHANTOMS, group + ": " + operation + " was refused and is committed");
            }
            refused.add(operation.command());
        }
    }

    private static void acknowledged(World world, GroupFacts group, Operation operation) {
        long index = operation.index();
        if (index > group.committed.last()
                || group.committed.command(index) != operation.command()
                || group.committed.term(index) != operation.term()) {
            throw world.violated(
                    Invariant.ACKNOWLEDGED_STAYS, group + ": " + operation + " was acknowledged and is not committed");
        }
        if (group.answerAt((int) index, operation.answer()) != operation.answer()) {
            throw world.violated(Invariant.CALLS_END, group + ": " + operation + " got the answer of another");
        }
    }

    @Override
    public void onCommit(World world, GroupFacts group, ReplicaFacts reporter, long index, long term, Chain source) {
        for (long i = group.committed.last() + 1; i <= index; i++) {
            long command = source.command(i);
            if (command == 0) {
                continue;
            }
            if (refused.contains(command)) {
                throw world.violated(Invariant.NO_PHANTOMS, group + ": what was refused is committed at " + i);
            }
            if (!committed.add(command)) {
                throw world.violated(
                        Invariant.APPLIED_ONCE, group + ": the command at " + i + " is committed a second time");
            }
        }
    }
}

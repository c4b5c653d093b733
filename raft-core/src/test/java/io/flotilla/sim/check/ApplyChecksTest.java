package io.flotilla.sim.check;

import static io.flotilla.sim.check.FactsDriver.GROUP;
import static io.flotilla.sim.check.FactsDriver.breaks;
import static io.flotilla.sim.check.FactsDriver.commands;
import static io.flotilla.sim.check.FactsDriver.empty;
import static io.flotilla.sim.check.FactsDriver.hashOf;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** {@link StateMachineSafety}: the commands that state machines apply, and their results. */
class ApplyChecksTest {
    /**
     * Committed: the bootstrap entry, an empty one, commands "a" at 3 and "b" at 4, an empty one, "c" at 6. Replica 3
     * has up to 4 durably.
     */
    private static FactsDriver committed() {
        FactsDriver tap = FactsDriver.led();
        for (long replica = 1; replica <= 3; replica++) {
            tap.saves(replica, commands(3, 2, "a", "b"));
        }
        for (long replica = 1; replica <= 2; replica++) {
            tap.saves(replica, empty(5, 2), commands(6, 2, "c"));
        }
        tap.commits(1, 2, 6);
        return tap;
    }

    @Test
    void everyStateMachineAppliesEveryCommandInOrder() {
        FactsDriver tap = committed();
        for (long replica = 1; replica <= 2; replica++) {
            tap.applies(replica, 3, "a");
            tap.applies(replica, 4, "b");
            tap.applies(replica, 6, "c");
            assertThat(tap.group.replica(replica).applied()).isEqualTo(6);
        }
        tap.applies(3, 3, "a");
        assertThat(tap.group.replica(3).applied()).isEqualTo(3);
    }

    @Test
    void noCommandIsSkipped() {
        breaks(
                Invariant.STATE_MACHINE_SAFETY,
                "replica 1 skips the command at 3",
                () -> committed().applies(1, 4, "b"));
        FactsDriver tap = committed();
        tap.applies(1, 3, "a");
        breaks(Invariant.STATE_MACHINE_SAFETY, "replica 1 skips the command at 4", () -> tap.applies(1, 6, "c"));
    }

    @Test
    void noCommandIsAppliedTwiceWithoutARestart() {
        FactsDriver tap = committed();
        tap.applies(1, 3, "a");
        breaks(Invariant.STATE_MACHINE_SAFETY, "applies 3 after 3", () -> tap.applies(1, 3, "a"));
        FactsDriver back = committed();
        back.applies(1, 3, "a");
        back.applies(1, 4, "b");
        breaks(Invariant.STATE_MACHINE_SAFETY, "applies 3 after 4", () -> back.applies(1, 3, "a"));
        FactsDriver newLife = committed();
        newLife.applies(1, 3, "a");
        newLife.facts.onStart(newLife.hostOf(1), GROUP, 1);
        newLife.applies(1, 3, "a");
        newLife.applies(1, 4, "b");
        assertThat(newLife.group.replica(1).applied()).isEqualTo(4);
    }

    @Test
    void reopenedStateMachineResumesAfterItsAppliedIndex() {
        FactsDriver tap = committed();
        tap.facts.onStart(tap.hostOf(1), GROUP, 1);
        tap.facts.onMachineOpen(GROUP, 1, 4);
        breaks(Invariant.STATE_MACHINE_SAFETY, "applies 4 after 4", () -> tap.applies(1, 4, "b"));
        FactsDriver legal = committed();
        legal.facts.onStart(legal.hostOf(1), GROUP, 1);
        legal.facts.onMachineOpen(GROUP, 1, 4);
        legal.applies(1, 6, "c");
        assertThat(legal.group.replica(1).applied()).isEqualTo(6);
    }

    @Test
    void detectsApplyThatDiffersFromTheCommittedEntry() {
        breaks(
                Invariant.STATE_MACHINE_SAFETY,
                "applies at 3 what is not committed there",
                () -> committed().applies(1, 3, "b"));
        breaks(
                Invariant.STATE_MACHINE_SAFETY,
                "applies at 2 what is not committed there",
                () -> committed().applies(1, 2, "a"));
    }

    @Test
    void detectsApplyOfEntryNotDurableLocally() {
        FactsDriver tap = committed();
        tap.applies(3, 3, "a");
        tap.applies(3, 4, "b");
        breaks(Invariant.STATE_MACHINE_SAFETY, "applies 6, which is not durable here", () -> tap.applies(3, 6, "c"));
    }

    @Test
    void detectsApplyBeforeLeaderAnnouncesCommit() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(2, commands(3, 2, "a"));
        breaks(
                Invariant.STATE_MACHINE_SAFETY,
                "replica 2 applies 3, which no leader said is committed",
                () -> tap.applies(2, 3, "a"));
        FactsDriver legal = FactsDriver.led();
        legal.saves(1, commands(3, 2, "a"));
        legal.saves(2, commands(3, 2, "a"));
        legal.applies(1, 3, "a");
        legal.applies(2, 3, "a");
        assertThat(legal.group.committed().last()).isEqualTo(3);
    }

    @Test
    void aLeaderAppliesNothingThatAQuorumDoesNotHave() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        breaks(Invariant.COMMIT_RULE, "which no quorum has durably", () -> tap.applies(1, 3, "a"));
    }

    @Test
    void detectsDifferentStatesAtTheSameIndex() {
        FactsDriver tap = committed();
        tap.facts.onApply(GROUP, 1, 3, hashOf("a"), 50, 60);
        breaks(
                Invariant.DETERMINISM,
                "replica 2 has another state at 3",
                () -> tap.facts.onApply(GROUP, 2, 3, hashOf("a"), 51, 60));
        FactsDriver unknown = committed();
        unknown.facts.onApply(GROUP, 1, 3, hashOf("a"), 0, 60);
        unknown.facts.onApply(GROUP, 2, 3, hashOf("a"), 50, 60);
        unknown.facts.onApply(GROUP, 3, 3, hashOf("a"), 0, 60);
        assertThat(unknown.group.stateAt(3, 51)).isEqualTo(50);
    }

    @Test
    void detectsDifferentResultsAtTheSameIndex() {
        FactsDriver tap = committed();
        tap.facts.onApply(GROUP, 1, 3, hashOf("a"), 50, 60);
        tap.facts.onApply(GROUP, 1, 4, hashOf("b"), 51, 61);
        tap.facts.onApply(GROUP, 2, 3, hashOf("a"), 50, 60);
        breaks(
                Invariant.DETERMINISM,
                "replica 2 gives another answer at 4",
                () -> tap.facts.onApply(GROUP, 2, 4, hashOf("b"), 51, 60));
    }
}

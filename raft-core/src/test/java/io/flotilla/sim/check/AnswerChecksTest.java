package io.flotilla.sim.check;

import static io.flotilla.sim.check.FactsDriver.GROUP;
import static io.flotilla.sim.check.FactsDriver.breaks;
import static io.flotilla.sim.check.FactsDriver.commands;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.work.Operation;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** {@link AckedIsCommitted} and {@link Linearizable}: the results that clients receive. */
class AnswerChecksTest {
    /** Committed: "a" at 3 and "b" at 4, of term 2; both are applied by replica 1. */
    private static FactsDriver committed() {
        FactsDriver tap = FactsDriver.led();
        for (long replica = 1; replica <= 3; replica++) {
            tap.saves(replica, commands(3, 2, "a", "b"));
        }
        tap.commits(1, 2, 4);
        tap.applies(1, 3, "a");
        tap.applies(1, 4, "b");
        return tap;
    }

    private static Operation proposed(FactsDriver tap, String command) {
        return called(tap, Operation.propose(GROUP, command.getBytes(StandardCharsets.UTF_8), command));
    }

    private static Operation read(FactsDriver tap) {
        return called(tap, Operation.read(GROUP, "?", "?"));
    }

    /** A stale read from replica number {@code replica}. */
    private static Operation stale(FactsDriver tap, long replica) {
        return called(tap, Operation.staleRead(GROUP, "?", "?"), replica);
    }

    private static Operation called(FactsDriver tap, Operation operation) {
        return called(tap, operation, 1);
    }

    private static Operation called(FactsDriver tap, Operation operation, long replica) {
        operation.ask(tap.hostOf(replica));
        tap.world.checkers().onCall(tap.group, operation);
        return operation;
    }

    private static void succeeds(FactsDriver tap, Operation operation, long index, long term, long answer) {
        operation.succeed(index, term, answer, null);
        tap.world.checkers().onAnswer(tap.group, operation);
    }

    private static void fails(FactsDriver tap, Operation operation, boolean certainlyNot) {
        operation.fail(certainlyNot);
        tap.world.checkers().onAnswer(tap.group, operation);
    }

    /** The answer that {@link FactsDriver#applies} has given there. */
    private static long answerAt(long index) {
        return 10 * index + 1;
    }

    @Test
    void acceptsAckMatchingCommittedIndexTermAndResult() {
        FactsDriver tap = committed();
        Operation first = Operation.propose(GROUP, new byte[] {'a'}, "a");
        Operation second = Operation.propose(GROUP, new byte[] {'b'}, "b");
        succeeds(tap, second, 4, 2, answerAt(4));
        succeeds(tap, first, 3, 2, answerAt(3));
        assertThat(first.succeeded()).isTrue();
    }

    @Test
    void detectsAckOfUncommittedCommandOrWithWrongResult() {
        String words = "was acknowledged and is not committed";
        Operation operation = Operation.propose(GROUP, new byte[] {'a'}, "a");
        breaks(
                Invariant.ACKNOWLEDGED_STAYS,
                words,
                () -> succeeds(committed(), operation, 4, 2, answerAt(4))); // "b" is there
        breaks(
                Invariant.ACKNOWLEDGED_STAYS,
                words,
                () -> succeeds(committed(), operation, 3, 1, answerAt(3))); // of term 2
        breaks(
                Invariant.ACKNOWLEDGED_STAYS,
                words,
                () -> succeeds(committed(), operation, 5, 2, answerAt(5))); // nothing yet
        breaks(
                Invariant.CALLS_END,
                "got the answer of another",
                () -> succeeds(committed(), operation, 3, 2, answerAt(4)));
    }

    @Test
    void detectsCommitOfRejectedCommand() {
        breaks(Invariant.NO_PHANTOMS, "was refused and is committed", () -> {
            FactsDriver tap = committed();
            fails(tap, proposed(tap, "a"), true);
        });
        FactsDriver tap = FactsDriver.led();
        fails(tap, proposed(tap, "a"), true);
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(2, commands(3, 2, "a"));
        breaks(Invariant.NO_PHANTOMS, "what was refused is committed at 3", () -> tap.commits(1, 2, 3));
    }

    @Test
    void commandWithUnknownOutcomeMayBeCommitted() {
        FactsDriver tap = committed();
        fails(tap, proposed(tap, "b"), false);
        fails(tap, proposed(tap, "c"), false);
        tap.saves(1, commands(5, 2, "c"));
        tap.saves(2, commands(5, 2, "c"));
        tap.commits(1, 2, 5);
        assertThat(tap.group.committedCommand()).isEqualTo(5);
    }

    @Test
    void noCommandIsCommittedTwice() {
        FactsDriver tap = committed();
        tap.saves(1, commands(5, 2, "b"));
        tap.saves(2, commands(5, 2, "b"));
        breaks(Invariant.APPLIED_ONCE, "the command at 5 is committed a second time", () -> tap.commits(1, 2, 5));
        FactsDriver together = FactsDriver.led();
        together.saves(1, commands(3, 2, "a", "a"));
        together.saves(2, commands(3, 2, "a", "a"));
        breaks(Invariant.APPLIED_ONCE, "the command at 4 is committed a second time", () -> together.commits(1, 2, 4));
    }

    @Test
    void failedReadDoesNotConstrainCommits() {
        FactsDriver tap = committed();
        fails(tap, read(tap), true);
        fails(tap, read(tap), false);
        tap.saves(1, FactsDriver.empty(5, 2));
        tap.saves(2, FactsDriver.empty(5, 2));
        tap.commits(1, 2, 5);
        assertThat(tap.group.committed().last()).isEqualTo(5);
    }

    @Test
    void readMustSeeAllEntriesCommittedBeforeItBegan() {
        FactsDriver tap = committed();
        succeeds(tap, read(tap), 4, 0, 0);
        Operation late = read(tap);
        breaks(
                Invariant.FRESH_READS,
                "happened at 3, before it was called something had happened at 4",
                () -> succeeds(tap, late, 3, 0, 0));
        FactsDriver early = FactsDriver.led();
        Operation before = read(early);
        early.saves(1, commands(3, 2, "a"));
        early.saves(2, commands(3, 2, "a"));
        early.commits(1, 2, 3);
        succeeds(early, before, 0, 0, 0);
        assertThat(before.mustSee()).isZero();
    }

    @Test
    void readMustNotBeOlderThanAnEarlierRead() {
        FactsDriver tap = FactsDriver.led();
        succeeds(tap, read(tap), 7, 0, 0); // from where its replica was
        Operation next = read(tap);
        breaks(
                Invariant.FRESH_READS,
                "happened at 6, before it was called something had happened at 7",
                () -> succeeds(tap, next, 6, 0, 0));
        FactsDriver both = FactsDriver.led();
        Operation first = read(both);
        Operation beside = read(both);
        succeeds(both, first, 7, 0, 0);
        succeeds(both, beside, 6, 0, 0);
        Operation after = read(both);
        assertThat(after.mustSee()).as("the newest, not the last").isEqualTo(7);
    }

    @Test
    void writeMustFollowOperationsCompletedBeforeItsCall() {
        FactsDriver tap = committed();
        Operation beside = proposed(tap, "a");
        succeeds(tap, proposed(tap, "b"), 4, 2, answerAt(4));
        succeeds(tap, beside, 3, 2, answerAt(3));
        FactsDriver order = committed();
        succeeds(order, read(order), 3 + 1, 0, 0);
        Operation write = proposed(order, "b");
        breaks(
                Invariant.LINEARIZABLE,
                "happened at 4, before it was called something had happened at 4",
                () -> succeeds(order, write, 4, 2, answerAt(4)));
    }

    @Test
    void staleReadsAreMonotonicPerReplicaUntilRestart() {
        FactsDriver tap = committed();
        Operation beside = stale(tap, 2);
        succeeds(tap, stale(tap, 2), 4, 0, 0);
        succeeds(tap, stale(tap, 3), 1, 0, 0); // another replica
        succeeds(tap, beside, 3, 0, 0); // invoked before 4 was read
        breaks(
                Invariant.FRESH_READS,
                "saw 3, and 4 had been read there before",
                () -> succeeds(tap, stale(tap, 2), 3, 0, 0));
        FactsDriver again = committed();
        succeeds(again, stale(again, 2), 4, 0, 0);
        again.facts.onStart(again.hostOf(2), GROUP, 2);
        succeeds(again, stale(again, 2), 3, 0, 0); // its state machine has restarted
    }

    @Test
    void staleAndFailedReadsDoNotConstrainLaterReads() {
        FactsDriver tap = committed();
        succeeds(tap, read(tap), 4, 0, 0);
        succeeds(tap, stale(tap, 2), 1, 0, 0);
        succeeds(tap, stale(tap, 2), 9, 0, 0);
        fails(tap, read(tap), false);
        succeeds(tap, read(tap), 4, 0, 0);
        assertThat(read(tap).mustSee()).isEqualTo(4);
    }
}

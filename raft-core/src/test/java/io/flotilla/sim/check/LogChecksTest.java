package io.flotilla.sim.check;

import static io.flotilla.sim.check.FactsDriver.breaks;
import static io.flotilla.sim.check.FactsDriver.commands;
import static io.flotilla.sim.check.FactsDriver.empty;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** {@link LeaderAppendOnly}, {@link LogMatching} and {@link CommittedStays}: the durable logs. */
class LogChecksTest {
    @Test
    void aLeaderDoesNotOverwriteItsOwnLog() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(1, commands(4, 2, "b"));
        breaks(Invariant.LEADER_APPEND_ONLY, "leads term 2, has up to 4", () -> tap.saves(1, commands(4, 2, "b")));
    }

    @Test
    void deposedLeaderAndFollowersMayOverwriteEntries() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(3, commands(3, 2, "a"));
        tap.elects(2, 3);
        tap.saves(1, empty(3, 3));
        tap.saves(3, empty(3, 3));
        assertThat(tap.disk(1).term(3)).isEqualTo(3);
    }

    @Test
    void theSameIndexAndTermIsTheSameEntry() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a", "b"));
        tap.saves(2, commands(3, 2, "a"));
        breaks(
                Invariant.LOG_MATCHING,
                "another history, at index 3 of term 2",
                () -> tap.saves(3, commands(3, 2, "x", "b")));
        FactsDriver last = FactsDriver.led();
        last.saves(1, commands(3, 2, "a", "b"));
        breaks(Invariant.LOG_MATCHING, "at index 4 of term 2", () -> last.saves(3, commands(3, 2, "a", "x")));
        FactsDriver kind = FactsDriver.led();
        kind.saves(1, empty(3, 2));
        breaks(Invariant.LOG_MATCHING, "at index 3 of term 2", () -> kind.saves(3, commands(3, 2, "")));
    }

    @Test
    void theSameIndexAndTermHasTheSameHistory() {
        FactsDriver tap = FactsDriver.founded(3);
        tap.saves(1, empty(2, 2), commands(3, 3, "a"));
        breaks(Invariant.LOG_MATCHING, "at index 3 of term 3", () -> tap.saves(2, empty(2, 1), commands(3, 3, "a")));
    }

    @Test
    void anotherTermAtTheSameIndexIsAnotherEntry() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(2, commands(3, 1, "b"));
        tap.saves(2, commands(3, 2, "a"));
        tap.saves(3, commands(3, 1, "b"));
        assertThat(tap.disk(2).agrees(tap.disk(1), 3)).isTrue();
        assertThat(tap.disk(3).agrees(tap.disk(1), 3)).isFalse();
    }

    @Test
    void aLogHasNoHole() {
        FactsDriver tap = FactsDriver.led();
        breaks(Invariant.NO_HOLES, "after 2", () -> tap.saves(2, commands(4, 2, "b")));
    }

    /** Up to 3 is committed; replica 2 has one entry more, replica 3 has only up to 2. */
    private static FactsDriver committed() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(2, commands(3, 2, "a"), commands(4, 2, "b"));
        tap.commits(1, 2, 3);
        return tap;
    }

    @Test
    void detectsOverwriteOfCommittedEntries() {
        FactsDriver tap = committed();
        breaks(Invariant.COMMITTED_STAYS, "no longer as committed up to 3", () -> tap.saves(2, empty(3, 3)));
        FactsDriver earlier = committed();
        breaks(
                Invariant.COMMITTED_STAYS,
                "no longer as committed up to 3",
                () -> earlier.saves(2, empty(2, 3), empty(3, 3)));
        FactsDriver kept = committed();
        breaks(
                Invariant.COMMITTED_STAYS,
                "no longer as committed up to 3",
                () -> kept.saves(2, empty(2, 2), empty(3, 3)));
    }

    /**
     * A truncation may reach the disk after others have committed the entries, if its replica does not know of that
     * commit.
     */
    @Test
    void unawareReplicaMayOverwriteCommittedEntryKeptByAQuorum() {
        FactsDriver tap = committed();
        tap.saves(3, commands(3, 2, "a"));
        tap.saves(3, empty(3, 3));
        assertThat(tap.disk(3).term(3)).isEqualTo(3);
        breaks(Invariant.COMMITTED_STAYS, "no longer as committed up to 3", () -> tap.saves(2, empty(3, 3)));
        FactsDriver applied = committed();
        applied.saves(3, commands(3, 2, "a"));
        applied.applies(3, 3, "a");
        breaks(Invariant.COMMITTED_STAYS, "no longer as committed up to 3", () -> applied.saves(3, empty(3, 3)));
    }

    @Test
    void detectsTruncationOfCommittedEntries() {
        FactsDriver tap = committed();
        breaks(
                Invariant.COMMITTED_STAYS,
                "has a log up to 2 that is no longer as committed up to 3",
                () -> tap.saves(2, empty(2, 2)));
    }

    @Test
    void committedEntriesMayBeRewrittenAndLaterOnesOverwritten() {
        FactsDriver tap = committed();
        tap.saves(2, empty(2, 2), commands(3, 2, "a"));
        tap.saves(2, empty(4, 3));
        tap.saves(2, empty(4, 4), empty(5, 4));
        assertThat(tap.disk(2).agrees(tap.group.committed, 3)).isTrue();
        assertThat(tap.disk(2).last()).isEqualTo(5);
    }

    @Test
    void laggingReplicaMayHoldAnyEntryAtACommittedIndex() {
        FactsDriver tap = committed();
        tap.saves(3, commands(3, 1, "b"));
        tap.saves(3, empty(3, 3));
        assertThat(tap.disk(3).agrees(tap.group.committed, 2)).isTrue();
        assertThat(tap.disk(3).agrees(tap.group.committed, 3)).isFalse();
    }
}

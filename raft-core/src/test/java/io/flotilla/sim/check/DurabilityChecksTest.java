package io.flotilla.sim.check;

import static io.flotilla.sim.check.FactsDriver.GROUP;
import static io.flotilla.sim.check.FactsDriver.UID;
import static io.flotilla.sim.check.FactsDriver.ack;
import static io.flotilla.sim.check.FactsDriver.breaks;
import static io.flotilla.sim.check.FactsDriver.commands;
import static io.flotilla.sim.check.FactsDriver.vote;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.HardState;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.sim.SimHost;
import io.flotilla.spi.RecoveredLog;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@link PersistBeforeSend} and {@link Recovery}: only durable state counts, and it survives a restart. */
class DurabilityChecksTest {
    @Test
    void voteRequestWaitsUntilTheOwnVoteIsDurable() {
        FactsDriver tap = FactsDriver.founded(3);
        tap.saves(1, 2, 0);
        breaks(
                Invariant.PERSIST_BEFORE_PROMISE,
                "tells its vote for 1 in term 2; on disk: 0 in 2",
                () -> tap.stands(1, 2));
        FactsDriver legal = FactsDriver.founded(3);
        legal.saves(1, 2, 1);
        legal.stands(1, 2);
        assertThat(legal.group.replica(1).stoodTerm).isEqualTo(2);
    }

    @Test
    void aGrantedVoteWaitsForTheDiskARefusalDoesNot() {
        FactsDriver tap = FactsDriver.founded(3);
        tap.saves(2, 2, 0);
        tap.says(vote(2, 1, 2, false));
        breaks(
                Invariant.PERSIST_BEFORE_PROMISE,
                "tells its vote for 1 in term 2; on disk: 0 in 2",
                () -> tap.says(vote(2, 1, 2, true)));
    }

    @Test
    void detectsSentVoteThatIsNoLongerOnDisk() {
        FactsDriver tap = FactsDriver.founded(3);
        tap.saves(2, 2, 1);
        tap.saves(2, 3, 1);
        tap.says(vote(2, 1, 3, true));
        breaks(
                Invariant.PERSIST_BEFORE_PROMISE,
                "tells its vote for 1 in term 2; on disk: 1 in 3",
                () -> tap.says(vote(2, 1, 2, true)));
    }

    @Test
    void detectsAckBeyondTheDurableLog() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a", "b"));
        tap.saves(2, commands(3, 2, "a"));
        tap.says(ack(2, 1, 2, 2));
        tap.says(ack(2, 1, 2, 3));
        breaks(
                Invariant.PERSIST_BEFORE_PROMISE,
                "replica 2 acknowledges 4, on disk it has 3",
                () -> tap.says(ack(2, 1, 2, 4)));
    }

    @Test
    void detectsAckOfEntriesThatDifferFromTheLeaders() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(2, commands(3, 1, "old"));
        tap.saves(1, commands(3, 2, "new", "newer"));
        breaks(
                Invariant.PERSIST_BEFORE_PROMISE,
                "acknowledges 3 to 1, whose log is another at 3",
                () -> tap.says(ack(2, 1, 2, 3)));
    }

    /** Thesis §10.2.1: a leader sends entries that are not on its own disk yet. */
    @Test
    void aFollowerMayHaveMoreOnDiskThanItsLeader() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(2, commands(3, 2, "a"));
        tap.saves(3, commands(3, 2, "a"));
        tap.says(ack(2, 1, 2, 3));
        assertThat(tap.disk(1).last()).isEqualTo(2);
    }

    /** Until its first write in this term completes, a new leader's disk may hold entries overwritten in memory. */
    @Test
    void ackIsNotComparedUntilLeadersDiskHasAnEntryOfItsTerm() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "lost"));
        tap.elects(2, 3);
        tap.elects(1, 4);
        tap.saves(3, commands(3, 4, "new"));
        tap.says(ack(3, 1, 4, 3));
        assertThat(tap.disk(1).agrees(tap.disk(3), 3)).isFalse();
    }

    @Test
    void ackToDeposedLeaderIsNotChecked() {
        FactsDriver tap = FactsDriver.led();
        tap.saves(1, commands(3, 2, "a"));
        tap.saves(2, commands(3, 2, "a"));
        tap.elects(3, 3);
        tap.says(ack(2, 1, 2, 3));
        assertThat(tap.group.replica(1).durableTerm()).isEqualTo(3);
    }

    private static void opens(FactsDriver tap, HardState state, TermRuns terms) {
        RecoveredLog log = new RecoveredLog(new ReplicaKey(GROUP, 1), UID, state, terms, 1);
        tap.facts.onOpen(hostOf(tap, 1), List.of(log));
    }

    private static TermRuns terms(long lastIndex, long lastTerm) {
        TermRuns terms = new TermRuns(0, 0);
        terms.append(1, 1, 1);
        if (lastIndex > 1) {
            terms.append(2, lastIndex, lastTerm);
        }
        return terms;
    }

    @Test
    void storeMustRecoverExactlyTheDurableState() {
        opens(FactsDriver.led(), new HardState(2, 1, 0), terms(2, 2));
        opens(FactsDriver.led(), new HardState(2, 1, 1), terms(2, 2)); // the commit index is a hint
        breaks(Invariant.RECOVERY, "finds", () -> opens(FactsDriver.led(), new HardState(1, 1, 0), terms(2, 2)));
        breaks(Invariant.RECOVERY, "finds", () -> opens(FactsDriver.led(), new HardState(2, 0, 0), terms(2, 2)));
        breaks(Invariant.RECOVERY, "finds", () -> opens(FactsDriver.led(), new HardState(2, 1, 0), terms(1, 1)));
        breaks(Invariant.RECOVERY, "finds", () -> opens(FactsDriver.led(), new HardState(2, 1, 0), terms(3, 2)));
        breaks(Invariant.RECOVERY, "finds", () -> opens(FactsDriver.led(), new HardState(2, 1, 0), terms(2, 1)));
    }

    @Test
    void storeMustRecoverEveryReplica() {
        FactsDriver tap = FactsDriver.led();
        breaks(
                Invariant.RECOVERY,
                "replica 1 is not on its disk any more",
                () -> tap.facts.onOpen(hostOf(tap, 1), List.of()));
        FactsDriver fresh = new FactsDriver();
        fresh.facts.onOpen(hostOf(fresh, 1), List.of());
        fresh.saves(2, 1, 0, FactsDriver.founding());
        fresh.facts.onOpen(hostOf(fresh, 1), List.of());
        fresh.facts.onWipe(GROUP, 2);
        fresh.facts.onOpen(hostOf(fresh, 2), List.of());
        assertThat(fresh.group.replica(2).durableTerm()).isEqualTo(1);
    }

    private static SimHost hostOf(FactsDriver tap, long replica) {
        return tap.world.hosts().get(tap.group.replica(replica).host);
    }

    @Test
    void wipedDiskIsExemptFromTheRecoveryCheck() {
        FactsDriver tap = FactsDriver.led();
        assertThat(tap.group.replica(1).isLost()).isFalse();
        tap.facts.onWipe(GROUP, 1);
        opens(tap, HardState.EMPTY, new TermRuns(0, 0));
        assertThat(tap.group.replica(1).isLost()).isTrue();
        assertThat(tap.disk(1).last()).isEqualTo(2);
    }

    @Test
    void detectsStateMachineOpenedBeyondTheCommitIndex() {
        FactsDriver tap = FactsDriver.led();
        tap.commits(1, 2, 2);
        tap.facts.onMachineOpen(GROUP, 1, 2);
        assertThat(tap.group.replica(1).applied()).isEqualTo(2);
        breaks(
                Invariant.RECOVERY,
                "opens a machine with what is not committed",
                () -> tap.facts.onMachineOpen(GROUP, 1, 3));
    }
}

package io.flotilla.fleet.snapshots;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member gets its snapshot from any healthy replica, and first if its group needs it. */
@Tag("slow")
class SnapshotSupplyTest {
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final byte[] LARGE = new byte[100_000];

    /** Hosts with a log budget of 1 MiB, one transfer at a time, and 64 KiB a second for it. */
    private static Fleet slowFleet() {
        return new Fleet(
                ON_DISK,
                (host, config) -> config.engine(EngineConfig.DEFAULT.withLogBudgetBytes(1 << 20))
                        .snapshotLimits(new SnapshotLimits(1, 1, 1 << 16)));
    }

    private static void createAndCompact(Fleet fleet, long group, int voters, int stateBytes) {
        for (int host = 1; host <= 4; host++) {
            fleet.disks.put("h" + host + "/" + group, new HostCounter(ON_DISK, stateBytes));
        }
        fleet.create(group, voters);
        fleet.await(fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.until(() -> fleet.host(1).info(group).firstIndex() > 2);
    }

    @Test
    void leaderPinsItsLogWhileAFollowerSendsTheSnapshot() {
        Fleet fleet = slowFleet();
        createAndCompact(fleet, 1, 2, 6 << 20);
        fleet.disk("h1", 1).failSnapshots();
        var added = fleet.host(1).addMember(1, "h3", "", LONG);
        fleet.until(() -> fleet.stage.snapshots("h3").unfinished() == 1);

        fleet.stage.runFor(60_000);
        fleet.write(1);
        fleet.stage.runFor(10_000);

        assertThat(fleet.host(1).info().logBudget().pinnedBytes()).isPositive();
        assertThat(fleet.stage.runUntil(added::isDone, 60_000)).isTrue();
        assertThat(fleet.count(3)).isEqualTo(2L);
        assertThat(fleet.stage.snapshots("h2").commits()).isOne();
        assertThat(fleet.host(1).leader(1).hostId()).isEqualTo("h1");
    }

    @Test
    void leaderTriesTheNextFollowerIfTheMemberCannotReachOne() {
        Fleet fleet = new Fleet(ON_DISK);
        createAndCompact(fleet, 1, 3, 1000);
        fleet.disk("h1", 1).failSnapshots();
        fleet.stage.partition(List.of("h2"), List.of("h4"));

        var added = fleet.host(1).addMember(1, "h4", "", LONG);

        assertThat(fleet.stage.runUntil(added::isDone, 60_000)).isTrue();
        assertThat(fleet.count(4)).isEqualTo(1L);
    }

    /**
     * A transfer of ten minutes has the only slot of the sender, and if {@code added} is h3, also that of the receiver.
     */
    @ParameterizedTest
    @ValueSource(strings = {"h3", "h4"})
    void memberNeededForAQuorumGoesFirst(String added) {
        Fleet fleet = slowFleet();
        createAndCompact(fleet, 1, 3, 100_000);
        createAndCompact(fleet, 2, 1, 40 << 20);
        fleet.crash(3);
        long missed = fleet.host(1).info(1).lastIndex() + 1;
        while (fleet.host(1).info(1).firstIndex() <= missed) {
            fleet.await(fleet.host(1).propose(1, LARGE, TIMEOUT, Routing.FORWARD));
            fleet.stage.runFor(1_000);
        }
        fleet.stage.start("h3");
        var unused = fleet.host(1).addMember(2, added, "", LONG);
        fleet.until(() -> fleet.stage.snapshots(added).written() > 100_000);

        fleet.crash(2);
        fleet.host(3).startReplica(1, fleet.factory("h3", 1));

        fleet.until(() -> fleet.disk("h3", 1).recoveries() == 1);
        fleet.write(1);
        assertThat(fleet.disk(added, 2).recoveries()).isZero();
    }

    @Test
    void restoringVoterWithTheNewestLogIsElectedAndHandsOver() {
        CatchUpScenario late = new CatchUpScenario(IN_MEMORY, 10).started();
        long leader = late.leaveThirdBehind();
        long other = 3 - leader;
        late.thirdReturns();
        late.stage.hang("h3", "recovery-0", "recovery-1");
        late.await(() -> late.info(3).role().equals("installing")
                && late.info(3).lastIndex() == late.info(leader).lastIndex());
        late.stage.partition(List.of("h" + leader), List.of("h" + other));
        late.propose(leader, 1);
        late.stage.crash("h" + leader);

        assertThat(late.stage.runUntil(() -> late.leader() == other, 8_000)).isTrue();

        late.propose(other, 1);
        assertThat(late.info(3).role()).isEqualTo("installing");
        late.stage.hang("h3");
        late.awaitCaughtUp(3);
    }

    @Test
    void restoringVoterLeavesTheElectionToAVoterThatCanWin() {
        CatchUpScenario late = new CatchUpScenario(IN_MEMORY, 10).started();
        long leader = late.leaveThirdBehind();
        late.thirdReturns();
        late.stage.hang("h3", "recovery-0", "recovery-1");
        late.await(() -> late.info(3).role().equals("installing")
                && late.info(3).lastIndex() == late.info(leader).lastIndex());
        long term = late.info(3).leader().term();

        late.stage.crash("h" + leader);

        late.await(() -> late.leader() == 3 - leader);
        assertThat(late.info(3 - leader).leader().term()).isEqualTo(term + 1);
    }
}

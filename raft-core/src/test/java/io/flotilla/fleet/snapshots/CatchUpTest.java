package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member that needs compacted entries installs another host's snapshot, and continues from there. */
@Tag("slow")
class CatchUpTest {
    @ParameterizedTest
    @EnumSource
    void aNewMemberBeginsWithASnapshot(StateMachineKind kind) {
        CatchUpScenario late = new CatchUpScenario(kind, 10).started();
        late.forget();
        late.propose(1, 1);
        late.fourthJoins();
        late.await(() -> late.info(1).membership().voters().containsKey(4L));
        late.awaitCaughtUp(4);
        assertThat(late.info(4).firstIndex()).isGreaterThan(10);
        restart(late, 4);
        late.awaitCaughtUp(4);
        assertThat(late.info(4).membership()).isEqualTo(late.info(1).membership());
        late.propose(4, 1);
    }

    private static void restart(CatchUpScenario late, long host) {
        late.stage.crash("h" + host);
        late.machine(host).crash();
        late.stage.start("h" + host).startReplica(1, late.machine(host).factory());
    }

    @ParameterizedTest
    @EnumSource
    void returningInitialMemberInstallsASnapshot(StateMachineKind kind) {
        CatchUpScenario late = new CatchUpScenario(kind, 10).started();
        late.forget();
        late.leaveThirdBehind();
        late.thirdReturns();
        late.awaitCaughtUp(3);
        assertThat(late.info(3).firstIndex()).isGreaterThan(20);
        assertThat(late.stage.snapshots("h3").names()).hasSize(1);
        late.await(() -> SnapshotProblems.of(late.host(3)).isEmpty());
        late.propose(3, 1);
        restart(late, 3);
        late.awaitCaughtUp(3);
    }

    /** No log has the change any more, and no other follows. */
    @Test
    void membersThatCameMeanwhileAreInTheSnapshotAndThereAfterARestart() {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.IN_MEMORY, 10).started();
        late.leaveThirdBehind();
        late.fourthJoins();
        late.await(() -> late.info(1).membership().voters().containsKey(4L)
                && !late.info(1).membership().isChanging());
        late.propose(1, 1);
        late.sim.await(late.host(1).snapshot(1, Fleet.LONG));
        late.sim.await(late.host(2).snapshot(1, Fleet.LONG));
        late.thirdReturns();
        late.awaitCaughtUp(3);
        assertThat(late.info(3).firstIndex()).isGreaterThan(25);
        restart(late, 3);
        late.awaitCaughtUp(3);
        assertThat(late.info(3).membership()).isEqualTo(late.info(1).membership());
    }

    @Test
    void whileItsMachineRecoversAReplicaVotesAndTakesEntriesAndNothingElse() {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.IN_MEMORY, 10).started();
        long leader = late.leaveThirdBehind();
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", "recovery-0", "recovery-1");
        late.await(
                () -> third.info(1).role().equals("installing") && third.info(1).firstIndex() > 20);
        assertThat(third.health().problemsOf(ProblemKind.INSTALLING_SNAPSHOT)).isNotEmpty();
        assertThat(late.sim.failure(third.read(1, "count", Duration.ofSeconds(1))))
                .isInstanceOf(FlotillaException.NoLeader.class);
        late.stage.crash("h" + leader);
        late.await(() -> late.info(3 - leader).role().equals("leader"));
        late.propose(3 - leader, 5);
        assertThat(late.sim.failure(late.host(3 - leader).transferLeadership(1, 3, Fleet.LONG)))
                .isInstanceOf(FlotillaException.class);
        assertThat(late.sim.failure(third.snapshot(1, Fleet.LONG))).isInstanceOf(FlotillaException.class);
        assertThat(third.info(1).lastIndex()).isEqualTo(late.info(3 - leader).lastIndex());
        late.stage.hang("h3");
        late.awaitCaughtUp(3);
    }

    /** Updates wait until the state is captured. Otherwise the snapshot would contain entries beyond its index. */
    @ParameterizedTest
    @EnumSource
    void entriesCommittedWhileACaptureWaitsAreNotInTheSnapshot(StateMachineKind kind) {
        CatchUpScenario late = new CatchUpScenario(kind, 10).started();
        late.await(() -> late.leader() != 0);
        long leader = late.leader();
        long saver = leader % 3 + 1;
        late.awaitCaughtUp(saver);
        late.stage.hang("h" + saver, "snapshot-0", "snapshot-1");
        var saved = late.host(saver).snapshot(1, Fleet.LONG);
        late.stage.runFor(10);
        late.propose(leader, 5);
        late.stage.runFor(500);
        assertThat(late.info(saver).commitIndex()).isEqualTo(late.info(leader).commitIndex());
        late.stage.hang("h" + saver);
        assertThat(late.sim.await(saved).index()).isLessThan(late.info(leader).commitIndex());
        restart(late, saver);
        late.awaitCaughtUp(saver);
    }

    /**
     * Ongaro 2014, Figure 5.3, step 6: entries that the log already has are kept, because other members may count on
     * them.
     */
    @Test
    void aLogThatHasGrownPastTheSnapshotMeanwhileStays() {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE).started();
        late.stage.crash("h3");
        late.machine(3).crash();
        late.await(() -> late.leader() != 0);
        long forgetful = late.leader();
        long other = 3 - forgetful;
        late.write(44);
        late.sim.await(late.host(forgetful).snapshot(1, Fleet.LONG));
        late.await(() -> late.info(forgetful).firstIndex() > 5);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", "transfer-0", "transfer-1", "transfer-2");
        late.await(() -> third.health().has(ProblemKind.FETCHING_SNAPSHOT));
        late.sim.await(late.host(forgetful).transferLeadership(1, other, Fleet.LONG));
        late.awaitCaughtUp(3);
        late.propose(other, 5);
        late.stage.hang("h3");
        late.stage.runFor(5_000);
        assertThat(third.info(1).firstIndex()).isEqualTo(1);
        assertThat(late.machine(3).recoveries()).isZero();
        late.stage.crash("h" + other);
        late.await(() -> late.leader() != 0);
        late.awaitCaughtUp(3);
        late.awaitCaughtUp(forgetful);
    }
}

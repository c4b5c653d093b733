package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.SnapshotDisk;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A fault while a member fetches a snapshot only costs time: the member retries, and other groups are not affected.
 */
@Tag("long")
class CatchUpFaultsTest {
    private static final String[] FILES = {"transfer-0", "transfer-1", "transfer-2"};
    private static final String[] RECOVERIES = {"recovery-0", "recovery-1"};

    private static CatchUpScenario behind(StateMachineKind kind, int padding) {
        CatchUpScenario late = new CatchUpScenario(kind, padding).started();
        late.forget();
        late.leaveThirdBehind();
        return late;
    }

    private static NodeHost thirdRestarts(CatchUpScenario late) {
        late.stage.crash("h3");
        late.machine(3).crash();
        return late.thirdReturns();
    }

    // ---- crashes ----------------------------------------------------------------------------------------------------

    @Test
    void crashDuringADownloadKeepsTheOldLogAndNoFile() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE);
        NodeHost third = late.thirdReturns();
        late.stage.setDelay("h1", "h3", 100);
        late.stage.setDelay("h2", "h3", 100);
        List<String> own = late.stage.snapshots("h3").names();
        late.await(() -> !own.containsAll(late.stage.snapshots("h3").names()));
        long before = third.info(1).firstIndex();
        NodeHost again = thirdRestarts(late);
        assertThat(again.info(1).firstIndex()).isIn(0L, before);
        assertThat(late.stage.snapshots("h3").names()).isEqualTo(own);
        late.stage.heal();
        late.awaitCaughtUp(3);
    }

    @ParameterizedTest
    @EnumSource
    void aCrashBetweenInstallAndRecoveryRecoversAtTheStart(StateMachineKind kind) {
        CatchUpScenario late = behind(kind, 10);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", RECOVERIES);
        late.await(
                () -> third.info(1).role().equals("installing") && third.info(1).firstIndex() > 25);
        thirdRestarts(late);
        assertThat(late.machine(3).recoveries()).isGreaterThanOrEqualTo(1);
        late.awaitCaughtUp(3);
    }

    /** The machine's own disk is torn then: only the file counts. */
    @ParameterizedTest
    @EnumSource
    void crashDuringARestoreRepeatsIt(StateMachineKind kind) {
        CatchUpScenario late = behind(kind, 10);
        int[] tries = new int[1];
        late.thirdReturns();
        late.machine(3).beforeRecovery = () -> {
            if (tries[0]++ == 0) {
                late.machine(3).tear();
                throw new IOException("the process has ended");
            }
        };
        late.await(() -> tries[0] > 0);
        thirdRestarts(late);
        late.awaitCaughtUp(3);
    }

    /** File, log, memberships and record fit together after each of them. */
    @ParameterizedTest
    @EnumSource
    void crashAfterAnyWriteLeavesAConsistentState(StateMachineKind kind) {
        CatchUpScenario late = behind(kind, 10);
        SnapshotDisk files = late.stage.snapshots("h3");
        long filesBefore = files.commits();
        late.thirdReturns();
        late.await(() -> files.commits() > filesBefore); // there is a file, and nothing that names it
        NodeHost third = thirdRestarts(late);
        for (int writes = 0; writes < 6; writes++) {
            long before = late.stage.disk("h3").commits();
            late.stage.runUntil(() -> late.stage.disk("h3").commits() > before, 20_000);
            third = thirdRestarts(late);
        }
        late.awaitCaughtUp(3);
        assertThat(third.info(1).firstIndex()).isGreaterThan(25);
    }

    // ---- files ------------------------------------------------------------------------------------------------------

    private static void spoil(BiConsumer<CatchUpScenario, SnapshotDisk> how) {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE);
        how.accept(late, late.stage.snapshots("h" + late.leader()));
        late.thirdReturns();
        late.awaitCaughtUp(3);
        late.propose(3, 1);
    }

    @Test
    void corruptSnapshotIsReplaced() {
        spoil((late, disk) -> disk.damageAll());
    }

    @Test
    void truncatedSnapshotIsReplaced() {
        spoil((late, disk) -> disk.cutAll());
    }

    @Test
    void aSnapshotThatIsGoneIsMadeAgain() {
        spoil((late, disk) -> disk.lose(""));
    }

    @Test
    void snapshotOfAnotherGroupIsReplaced() {
        CatchUpScenario other = new CatchUpScenario(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE).started();
        other.forget();
        spoil((late, disk) -> disk.replaceAll(other.stage.snapshots("h1")));
    }

    // ---- no space ---------------------------------------------------------------------------------------------------

    @Test
    void downloadWaitsForDiskSpace() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE);
        late.stage.snapshots("h3").setFull(true);
        NodeHost third = late.thirdReturns();
        late.await(() -> third.health()
                .problemsOf(ProblemKind.TRANSFER_FAILED)
                .toString()
                .contains("no space left"));
        late.stage.snapshots("h3").setFull(false);
        late.awaitCaughtUp(3);
    }

    /** The snapshot that replaces a log frees space. */
    @Test
    void snapshotIsInstalledOnAFullLogStore() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, 10);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", FILES);
        late.await(() -> third.health().has(ProblemKind.FETCHING_SNAPSHOT));
        int before = late.machine(3).recoveries();
        late.stage.disk("h3").setFull(true);
        late.stage.hang("h3");
        late.await(() -> late.machine(3).recoveries() > before);
        late.stage.disk("h3").setFull(false);
        late.awaitCaughtUp(3);
        assertThat(third.info(1).firstIndex()).isGreaterThan(25);
    }

    @Test
    void memberCatchesUpOnceTheGroupHasSpaceForASnapshot() {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.ON_DISK, 10).started();
        late.forget();
        long leader = late.leader();
        for (String host : List.of("h1", "h2", "h3")) {
            late.stage.snapshots(host).lose("");
            late.stage.snapshots(host).setFull(true);
        }
        NodeHost fourth = late.fourthJoins();
        late.stage.runFor(10_000);
        assertThat(fourth.info(1).appliedIndex()).isZero();
        late.stage.snapshots("h" + leader).setFull(false);
        late.await(() -> late.info(1).membership().voters().containsKey(4L));
        late.awaitCaughtUp(4);
    }

    // ---- machines ---------------------------------------------------------------------------------------------------

    @Test
    void aMachineThatCannotRecoverIsTriedAgain() {
        CatchUpScenario late = behind(StateMachineKind.CONCURRENT, 10);
        NodeHost third = late.thirdReturns();
        late.machine(3).beforeRecovery = () -> {
            throw new IllegalStateException("not today");
        };
        late.await(() ->
                third.health().has(ProblemKind.RESTORE_FAILED) && third.status().contains("IllegalStateException"));
        assertThat(third.info(1).role()).isEqualTo("installing");
        assertThatThrownBy(() -> third.staleRead(1, "count"))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("snapshot");
        late.machine(3).beforeRecovery = () -> {};
        late.awaitCaughtUp(3);
        late.await(() -> SnapshotProblems.of(third).isEmpty());
    }

    @Test
    void nextLeaderSendsTheSnapshotIfPreparingFails() {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.ON_DISK, 10).started();
        late.forget();
        long leader = late.leader();
        late.stage.snapshots("h" + leader).lose("");
        late.machine(leader).failPreparingSnapshots();
        late.propose(1, 1);
        late.fourthJoins();
        late.await(() -> late.info(leader).role().equals("quarantined"));
        late.await(() -> late.leader() != 0 && late.leader() != leader);
        late.awaitCaughtUp(4);
    }

    // ---- beside it --------------------------------------------------------------------------------------------------

    @Test
    void installWaitsForRunningUpdates() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, 10);
        int before = late.machine(3).recoveries();
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", "apply-0", "apply-1");
        late.await(() -> third.info(1).role().equals("installing"));
        long first = third.info(1).firstIndex();
        late.stage.runFor(2_000);
        assertThat(third.info(1).firstIndex()).isEqualTo(first);
        assertThat(late.machine(3).recoveries()).isEqualTo(before + 1); // from its own, at the start
        late.stage.hang("h3");
        late.awaitCaughtUp(3);
    }

    /** The second is taken when the first is in place, and only because the log behind that is gone by then. */
    @Test
    void anotherSnapshotThatIsOfferedMeanwhileWaits() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, 10);
        NodeHost third = late.thirdReturns();
        int before = late.machine(3).recoveries();
        late.stage.hang("h3", RECOVERIES);
        late.await(
                () -> third.info(1).role().equals("installing") && third.info(1).firstIndex() > 25);
        long first = third.info(1).firstIndex();
        late.stage.partition(List.of("h1", "h2"), List.of("h3"));
        late.write(44);
        late.sim.await(late.host(1).snapshot(1, Fleet.LONG));
        late.sim.await(late.host(2).snapshot(1, Fleet.LONG));
        late.stage.runFor(40_000);
        late.write(1);
        late.await(() -> late.info(late.leader()).firstIndex() > third.info(1).lastIndex() + 1);
        late.stage.heal();
        late.stage.runFor(5_000);
        assertThat(third.info(1).firstIndex()).isEqualTo(first);
        assertThat(late.machine(3).recoveries()).isEqualTo(before);
        late.stage.hang("h3");
        late.awaitCaughtUp(3);
        assertThat(late.machine(3).recoveries()).isEqualTo(before + 2);
    }

    @Test
    void replicaRestartsAtAnyStageOfAnInstall() {
        CatchUpScenario late = behind(StateMachineKind.ON_DISK, CatchUpScenario.LARGE);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", FILES);
        late.await(() -> third.health().has(ProblemKind.FETCHING_SNAPSHOT));
        stopAndStart(late, third);
        late.stage.hang("h3", RECOVERIES);
        late.await(
                () -> third.info(1).role().equals("installing") && third.info(1).firstIndex() > 25);
        late.sim.await(third.groups().stopReplica(1));
        assertThat(late.machine(3).open()).isZero();
        late.stage.hang("h3");
        third.startReplica(1, late.machine(3).factory());
        late.awaitCaughtUp(3);
    }

    private static void stopAndStart(CatchUpScenario late, NodeHost third) {
        late.sim.await(third.groups().stopReplica(1));
        assertThat(late.machine(3).open()).isZero();
        third.startReplica(1, late.machine(3).factory());
    }

    @Test
    void otherGroupsOfTheHostGoOnAndStartWhileAMachineRecovers() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, 10);
        boolean[] answered = new boolean[1];
        NodeHost third = late.thirdReturns();
        late.machine(3).beforeRecovery = () -> {
            GroupConfig other = GroupConfig.founding(2, 3, Map.of(3L, "h3"));
            CompletableFuture.runAsync(() ->
                            third.startReplica(other, HostCounter.fresh(StateMachineKind.IN_MEMORY, (f, s) -> {})))
                    .get(30, TimeUnit.SECONDS);
            var ready = third.ready(2, Fleet.LONG);
            answered[0] = late.stage.runUntil(ready::isDone, 5_000) && !ready.isCompletedExceptionally();
        };
        late.await(() -> answered[0]);
        late.awaitCaughtUp(3);
    }

    @Test
    void memberNoticesItsRemovalDuringAnInstall() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, 10);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", RECOVERIES);
        late.await(
                () -> third.info(1).role().equals("installing") && third.info(1).firstIndex() > 25);
        assertIsGoneWhenRemoved(late, third);
    }

    @Test
    void memberNoticesItsRemovalDuringADownload() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", FILES);
        late.await(() -> third.health().has(ProblemKind.FETCHING_SNAPSHOT));
        assertIsGoneWhenRemoved(late, third);
    }

    private static void assertIsGoneWhenRemoved(CatchUpScenario late, NodeHost third) {
        late.sim.await(late.host(1).groups().removeMember(1, "h3", Fleet.LONG));
        late.await(() -> third.info(1).role().equals("removed"));
        late.stage.hang("h3");
        late.stage.runFor(1_000);
        assertThat(third.info(1).role()).isEqualTo("removed");
        late.sim.await(third.groups().stopReplica(1));
        assertThat(late.machine(3).open()).isZero();
        late.stage.runFor(11_000); // a periodic check finds abandoned transfers
        assertThat(late.stage.snapshots("h3").names()).isEmpty();
        assertThat(late.stage.snapshots("h3").unfinished()).isZero();
        assertThat(late.sim.failure(third.read(1, "count", Fleet.LONG)))
                .isInstanceOf(FlotillaException.UnknownGroup.class);
    }

    @Test
    void aHostClosesWhileAMachineRecovers() {
        CatchUpScenario late = behind(StateMachineKind.IN_MEMORY, 10);
        NodeHost third = late.thirdReturns();
        late.stage.hang("h3", RECOVERIES);
        late.await(
                () -> third.info(1).role().equals("installing") && third.info(1).firstIndex() > 25);
        third.close();
        assertThat(late.machine(3).open()).isZero();
        thirdRestarts(late);
        late.awaitCaughtUp(3);
    }
}

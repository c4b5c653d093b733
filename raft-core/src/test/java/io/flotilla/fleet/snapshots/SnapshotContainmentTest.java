package io.flotilla.fleet.snapshots;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.CONCURRENT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots that wait, hang or fail take little from their own group and from others. */
@Tag("long")
@Tag("virtual")
class SnapshotContainmentTest {
    private static final Duration LONG = Duration.ofHours(1);
    private static final byte[] LARGE = new byte[100_000];

    private static void smallLog(String host, NodeHostConfig.Builder config) {
        config.engine(EngineConfig.DEFAULT.withLogBudgetBytes(1 << 20));
    }

    private static void createCompacted(Fleet fleet, int groups, int voters, int stateBytes) {
        for (long group = 1; group <= groups; group++) {
            for (int host = 1; host <= 4; host++) {
                fleet.disks.put("h" + host + "/" + group, new HostCounter(ON_DISK, stateBytes));
            }
            fleet.create(group, voters);
            fleet.await(fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD));
        }
        fleet.until(() -> LongStream.rangeClosed(1, groups)
                .allMatch(group -> fleet.host(1).info(group).firstIndex() > 2));
    }

    private static void compactPastAbsentMember(Fleet fleet) {
        long missed = fleet.host(1).info(1).lastIndex() + 1;
        while (fleet.host(1).info(1).firstIndex() <= missed) {
            fleet.await(fleet.host(1).propose(1, LARGE, TIMEOUT, Routing.FORWARD));
            fleet.stage.runFor(1_000);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void groupsThatWaitForOneHostSaveInTurn(boolean receiverIsFull) {
        int groups = 12;
        // A host may have two files that it has sent, two that wait, and one from each of its two snapshot threads.
        Fleet fleet = new Fleet(
                ON_DISK,
                (host, config) -> config.engine(EngineConfig.DEFAULT.withWorkers(4, 2))
                        .snapshotLimits(new SnapshotLimits(2, 2, 1 << 20)));
        createCompacted(fleet, groups, 3, 8 << 20);
        fleet.stage.snapshots("h4").setFull(receiverIsFull);
        List<? extends CompletableFuture<?>> added = LongStream.rangeClosed(1, groups)
                .mapToObj(group -> fleet.host(1).addMember(group, "h4", "", LONG))
                .toList();

        for (int second = 0; !added.stream().allMatch(CompletableFuture::isDone); second++) {
            assertThat(second).isLessThan(1_000);
            fleet.stage.runFor(1_000);
            fleet.stage.snapshots("h4").setFull(receiverIsFull && second < 200);
            for (String host : List.of("h1", "h2", "h3")) {
                assertThat(fleet.stage.snapshots(host).names()).hasSizeLessThanOrEqualTo(6);
            }
        }

        assertThat(added).allSatisfy(each -> assertThat(each).isCompleted());
    }

    @Test
    void voterWithAHungSaveStillCountsAfterItHasFetchedASnapshot() {
        Fleet fleet =
                Fleet.blocking(CONCURRENT, SnapshotContainmentTest::smallLog).create(1, 3);
        fleet.write(1);
        AtomicBoolean hangs = new AtomicBoolean(true);
        fleet.disk("h3", 1).beforeSave = (files, stop) -> hang(fleet, "h3", hangs);
        var unused = fleet.host(3).snapshot(1, TIMEOUT);
        fleet.stage.runFor(1_000);
        fleet.stage.partition(List.of("h3"), List.of("h1", "h2"));
        compactPastAbsentMember(fleet);
        fleet.stage.heal();
        fleet.stage.runFor(20_000);

        fleet.crash(1);
        fleet.until(() -> "h2".equals(fleet.host(2).leader(1).hostId()));
        long count = fleet.write(2).value();

        hangs.set(false);
        fleet.stage.runFor(5_000);
        fleet.restart(3);
        assertThat(fleet.count(3)).isEqualTo(count);
    }

    private static void hang(Fleet fleet, String host, AtomicBoolean hangs) {
        while (hangs.get()) {
            fleet.stage.block(host, 500);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void healthyGroupPassesManyHungOnes(boolean inRestores) {
        int hung = 30;
        Fleet fleet = Fleet.blocking(ON_DISK, (host, config) -> {});
        createCompacted(fleet, hung + 1, 1, 0);
        AtomicBoolean hangs = new AtomicBoolean(true);
        for (long group = 1; group <= hung; group++) {
            if (inRestores) {
                fleet.disk("h2", group).beforeRecovery = () -> hang(fleet, "h2", hangs);
            } else {
                fleet.disk("h1", group).beforeSave = (files, stop) -> hang(fleet, "h1", hangs);
            }
            var unused = fleet.host(1).addMember(group, "h2", "", LONG);
        }
        fleet.stage.runFor(5_000);

        var added = fleet.host(1).addMember(hung + 1, "h2", "", LONG);

        assertThat(fleet.stage.runUntil(added::isDone, 20_000)).isTrue();
        assertThat(added).isCompleted();
        hangs.set(false);
        fleet.stage.runFor(5_000);
    }

    @Test
    void saveThatIsAlwaysSilentForLongKeepsItsLogInTheEnd() {
        Fleet fleet = Fleet.blocking(ON_DISK, (host, config) -> {});
        createCompacted(fleet, 1, 1, 0);
        fleet.disk("h1", 1).beforeSave = (files, stop) -> fleet.stage.block("h1", 100_000);

        var added = fleet.host(1).addMember(1, "h2", "", LONG);
        for (int second = 0; second < 400 && !added.isDone(); second++) {
            fleet.write(1);
            fleet.stage.runFor(1_000);
        }

        assertThat(added).isCompleted();
    }

    @Test
    void memberLeavesAFollowerThatStaysBusy() {
        Fleet fleet = new Fleet(ON_DISK, (host, config) -> config.snapshotLimits(new SnapshotLimits(1, 2, 1 << 16)));
        for (long group = 1; group <= 3; group++) {
            for (int host = 1; host <= 4; host++) {
                fleet.disks.put("h" + host + "/" + group, new HostCounter(ON_DISK, group == 3 ? 15 << 20 : 1 << 20));
            }
            fleet.create(group, group == 2 ? 1 : 2);
            fleet.await(fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD));
        }
        fleet.await(fleet.host(1).transferLeadership(3, "h2", TIMEOUT));
        fleet.stage.runFor(60_000);
        var shortTransfer = fleet.host(1).addMember(2, "h3", "", LONG);
        var longTransfer = fleet.host(2).addMember(3, "h3", "", LONG);
        fleet.stage.runFor(6_000);

        var added = fleet.host(1).addMember(1, "h4", "", LONG);

        assertThat(fleet.stage.runUntil(added::isDone, 90_000)).isTrue();
        assertThat(added).isCompleted();
        assertThat(shortTransfer).isCompleted();
        assertThat(longTransfer).isNotDone();
    }

    @Test
    void replicaThatCannotRestoreIsReportedAndItsLogIsBounded() {
        Fleet fleet = new Fleet(IN_MEMORY, SnapshotContainmentTest::smallLog).create(1, 3);
        fleet.crash(3);
        compactPastAbsentMember(fleet);
        fleet.disk("h3", 1).failRestores(true);
        fleet.start(3);

        for (int second = 0; second < 60; second++) {
            fleet.await(fleet.host(1).propose(1, LARGE, TIMEOUT, Routing.FORWARD));
            fleet.stage.runFor(1_000);
        }

        assertThat(fleet.host(3).info().logBudget().usedBytes()).isLessThan(1_000_000);
        assertThat(fleet.host(3).health()).matches(found -> Problems.names(found, ProblemKind.RESTORE_FAILED, 1));
    }
}

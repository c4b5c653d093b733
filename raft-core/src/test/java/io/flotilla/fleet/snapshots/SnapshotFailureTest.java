package io.flotilla.fleet.snapshots;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed save fails only that snapshot, and a file stays exactly as long as something needs it. */
class SnapshotFailureTest {
    private static Fleet written(StateMachineKind kind, int voters) {
        Fleet fleet = new Fleet(kind).create(1, voters);
        fleet.write(1);
        return fleet;
    }

    private static void assertSnapshotFails(Fleet fleet) {
        fleet.assertFails(
                fleet.host(1).snapshot(1, TIMEOUT), FlotillaException.SnapshotFailed.class, Outcome.NOT_APPLIED);
    }

    private static List<String> files(Fleet fleet, int host) {
        return fleet.stage.snapshots("h" + host).names();
    }

    @ParameterizedTest
    @EnumSource
    void errorInSaveSnapshotIsReportedUntilASnapshotSucceeds(StateMachineKind kind) {
        Fleet fleet = written(kind, 1);
        fleet.disk("h1", 1).beforeSave = (files, stop) -> {
            throw new OutOfMemoryError("Direct buffer memory");
        };
        assertSnapshotFails(fleet);
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.SNAPSHOT_FAILED))
                .singleElement()
                .asString()
                .contains(" java.lang.OutOfMemoryError: Direct buffer memory");
        assertThat(fleet.write(1).value()).isEqualTo(2);

        fleet.disk("h1", 1).beforeSave = (files, stop) -> {};
        fleet.await(fleet.host(1).snapshot(1, TIMEOUT));

        assertThat(SnapshotProblems.of(fleet.host(1))).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"CONCURRENT", "ON_DISK"})
    void failedPrepareQuarantinesOnlyAStateOnDisk(StateMachineKind kind) {
        Fleet fleet = written(kind, 1);
        fleet.disk("h1", 1).beforePrepare = () -> {
            throw new StorageFullException("full", new IOException("No space left on device"));
        };
        assertSnapshotFails(fleet);

        fleet.disk("h1", 1).failPreparingSnapshots();
        var snapshot = fleet.host(1).snapshot(1, TIMEOUT);
        fleet.until(snapshot::isCompletedExceptionally);

        assertThat(fleet.host(1).info(1).replicaRole())
                .isEqualTo(kind == ON_DISK ? ReplicaRole.QUARANTINED : ReplicaRole.LEADER);
    }

    @ParameterizedTest
    @EnumSource(names = {"CONCURRENT", "ON_DISK"})
    void viewIsGivenBackIfTheFileCannotBeCreated(StateMachineKind kind) {
        Fleet fleet = written(kind, 1);
        AtomicInteger views = new AtomicInteger();
        AtomicInteger stopped = new AtomicInteger();
        fleet.disk("h1", 1).beforePrepare = views::incrementAndGet;
        fleet.disk("h1", 1).beforeSave = (files, stop) -> {
            views.decrementAndGet();
            stopped.addAndGet(stop.isStopped() ? 1 : 0);
        };
        fleet.stage.snapshots("h1").setFull(true);

        assertSnapshotFails(fleet);
        assertSnapshotFails(fleet);

        assertThat(views).hasValue(0);
        assertThat(stopped).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void snapshotCallReplacesAMissingOrDamagedFile(boolean missing) {
        Fleet fleet = written(IN_MEMORY, 1);
        fleet.compact(1);
        if (missing) {
            fleet.stage.snapshots("h1").lose("");
        } else {
            fleet.stage.snapshots("h1").damageAll();
        }

        fleet.await(fleet.host(1).snapshot(1, TIMEOUT));

        fleet.restart(1);
        assertThat(fleet.count(1)).isEqualTo(1L);
        assertThat(files(fleet, 1)).hasSize(1);
    }

    @Test
    void damagedFileIsReportedAndReplacedOnceThereIsSpace() {
        Fleet fleet = written(IN_MEMORY, 1);
        fleet.compact(1);
        fleet.stage.snapshots("h1").damageAll();
        fleet.stage.snapshots("h1").setFull(true);
        assertSnapshotFails(fleet);
        fleet.stage.runFor(20_000);
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.SNAPSHOT_FAILED))
                .singleElement()
                .asString()
                .contains("[1:1]", "no space left");

        fleet.stage.snapshots("h1").setFull(false);
        fleet.until(() -> SnapshotProblems.of(fleet.host(1)).isEmpty());

        fleet.restart(1);
        assertThat(fleet.count(1)).isEqualTo(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void exportOfAStateOnDiskLeavesNoCopyEvenOnAFullDisk(boolean full, @TempDir Path directory) throws Exception {
        Fleet fleet = written(ON_DISK, 1);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > 2);
        fleet.host(1).exportSnapshot(1, directory.resolve("backup"));
        assertThat(files(fleet, 1)).hasSize(1);
        fleet.stage.disk("h1").setFull(full);
        fleet.stage.snapshots("h1").setFull(full);

        fleet.stage.runFor(2_000);

        assertThat(files(fleet, 1)).isEmpty();
        fleet.crash(1);
        fleet.stage.disk("h1").setFull(false);
        fleet.stage.snapshots("h1").setFull(false);
        try (var stopped = fleet.stage.stopped("h1")) {
            stopped.verify(1);
        }
        fleet.start(1);
        assertThat(fleet.count(1)).isEqualTo(1L);
        assertThat(SnapshotProblems.of(fleet.host(1))).isEmpty();
    }

    @Test
    void exportLeavesNoCopyIfTheReplicaStopsRightAfterIt(@TempDir Path directory) {
        Fleet fleet = written(ON_DISK, 1);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > 2);
        fleet.host(1).exportSnapshot(1, directory.resolve("backup"));
        fleet.await(fleet.host(1).groups().stopReplica(1));
        assertThat(files(fleet, 1)).hasSize(1);

        fleet.stage.runFor(2_000);

        assertThat(files(fleet, 1)).isEmpty();
        fleet.host(1).groups().startReplica(1, fleet.factory("h1", 1));
        assertThat(fleet.count(1)).isEqualTo(1L);
        assertThat(SnapshotProblems.of(fleet.host(1))).isEmpty();
    }

    @Test
    void snapshotThatTheApplicationAskedForStays() {
        Fleet fleet = written(ON_DISK, 1);
        fleet.await(fleet.host(1).snapshot(1, TIMEOUT));
        fleet.stage.runFor(60_000);
        assertThat(files(fleet, 1)).hasSize(1);
    }

    /** The log of h2 begins after its last durable command, and only the record of a snapshot explains the gap. */
    @Test
    void fileStaysUntilTheDurableStateCanDoWithoutIt() {
        Fleet fleet = written(ON_DISK, 1);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > 2);
        HostCounter second = fleet.disk("h2", 1);
        second.beforeSync = () -> {
            throw new StorageFullException("full", new IOException("No space left on device"));
        };
        fleet.await(fleet.host(1).addMember(1, "h2", "", TIMEOUT));
        fleet.await(fleet.host(1).transferLeadership(1, "h2", TIMEOUT));
        fleet.until(() -> files(fleet, 2).isEmpty());
        fleet.write(2);
        fleet.await(fleet.host(2).addMember(1, "h3", "", TIMEOUT));
        fleet.stage.runFor(60_000);
        assertThat(files(fleet, 2)).hasSize(1);

        fleet.restart(2);
        second.beforeSync = () -> {};

        assertThat(fleet.count(2)).isEqualTo(2L);
        fleet.until(() -> files(fleet, 2).isEmpty());
    }
}

package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaRole;
import io.flotilla.StoppedHost;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Membership;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The effects of starts, removals and placement on a replica that has failed. */
@Tag("slow")
class FailedReplicaTest {
    @ParameterizedTest
    @EnumSource(names = {"IN_MEMORY", "CONCURRENT"})
    void startClearsTheFailureOfAnInMemoryState(StateMachineKind kind) {
        Fleet fleet = new Fleet(kind).create(1, 3);
        Failures.quarantine(fleet, 3);

        assertThat(Failures.restart(fleet, 3)).isEmpty();

        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void failedReplicaOfADestroyedGroupIsDeleted(boolean quarantined, boolean hostIsDown) {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        if (quarantined) {
            Failures.quarantine(fleet, 3);
            Failures.restart(fleet, 3);
        } else {
            Failures.tearAndRestart(fleet, 3);
        }
        if (hostIsDown) {
            fleet.crash(3);
        }

        fleet.await(fleet.host(1).groups().destroy(1, Fleet.TIMEOUT));
        fleet.stage.runFor(5000);
        if (hostIsDown) {
            fleet.stage.start("h3").groups().startAll(group -> fleet.factory("h3", group));
        }

        fleet.until(() -> fleet.host(3).groups().recorded().isEmpty()
                && fleet.host(3).health().ready());
        fleet.restart(3);
        assertThatThrownBy(() -> fleet.host(3).startReplica(1, fleet.factory("h3", 1)))
                .isInstanceOf(FlotillaException.GroupDestroyed.class);
    }

    @Test
    void programThatStillResumesAndStartsKeepsWorking() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        Failures.quarantine(fleet, 3);
        fleet.restart(3);

        fleet.await(fleet.host(3).groups().resume(1));
        fleet.host(3).startReplica(1, fleet.factory("h3", 1));

        assertThat(fleet.count(3)).isEqualTo(1L);
        assertThatThrownBy(() -> fleet.host(3).startReplica(1, fleet.factory("h3", 1)))
                .hasMessageContaining("already running");
    }

    @Test
    void startAllReportsAQuarantineAndStartsAResumedReplica() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        Failures.quarantine(fleet, 3);
        assertThat(fleet.host(3)
                        .groups()
                        .startAll(group -> fleet.factory("h3", group))
                        .get(1L))
                .hasMessageContaining("IllegalStateException");
        assertThat(Failures.restart(fleet, 3).get(1L))
                .hasMessageContainingAll("IllegalStateException", "Groups.resume", "Groups.rebuild");

        fleet.await(fleet.host(3).groups().resume(1));

        assertThat(fleet.host(3).groups().startAll(group -> fleet.factory("h3", group)))
                .isEmpty();
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    private enum Removal {
        WHILE_QUARANTINED,
        WHILE_DOWN,
        WHILE_CUT_OFF,
        WHILE_UNABLE_TO_OPEN
    }

    @ParameterizedTest
    @EnumSource
    void failedReplicaHonoursItsRemoval(Removal removal) {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        if (removal == Removal.WHILE_UNABLE_TO_OPEN) {
            fleet.write(1);
            Failures.tearAndRestart(fleet, 3);
        } else {
            Failures.quarantine(fleet, 3);
        }
        if (removal == Removal.WHILE_DOWN) {
            fleet.crash(3);
        } else if (removal == Removal.WHILE_CUT_OFF) {
            fleet.stage.partition(List.of("h3"), List.of("h1", "h2"));
        }

        fleet.await(fleet.host(1).groups().removeMember(1, "h3", Fleet.TIMEOUT));
        fleet.stage.runFor(5000);
        fleet.stage.heal();
        if (removal == Removal.WHILE_DOWN) {
            Failures.restart(fleet, 3);
        }

        fleet.until(() -> fleet.host(3).groups().recorded().isEmpty()
                && fleet.host(3).health().ready());
        fleet.until(() -> !fleet.disks.containsKey("h3/1"));
        fleet.await(fleet.host(1).addMember(1, "h3", "", Fleet.TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void failedReplicaThatARepairLeftBehindIsKept() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        Failures.quarantine(fleet, 3);
        fleet.crash(1);
        fleet.crash(2);
        try (StoppedHost stopped = fleet.stage.stopped("h1")) {
            stopped.repair(stopped.plan(1));
        }
        fleet.start(1);

        Failures.restart(fleet, 3);
        fleet.stage.runFor(20_000);

        assertThat(fleet.host(3).info(1).replicaRole()).isEqualTo(ReplicaRole.QUARANTINED);
        fleet.assertFails(
                fleet.host(3).groups().rebuild(1, Fleet.TIMEOUT),
                FlotillaException.InvalidRequest.class,
                Outcome.NOT_APPLIED);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void placementReplacesAFailedReplicaOrRebuildsItInPlace(int hosts) {
        Fleet fleet = placed(hosts);
        Failures.quarantine(fleet, 3);

        fleet.until(() -> {
            Membership members = fleet.host(1).info(1).membership();
            return !members.isChanging() && members.voters().size() == 3 && !members.contains(3);
        });

        fleet.until(() -> fleet.host(3).health().ready());
        assertThat(fleet.host(1).info(1).membership().voters()).containsEntry(4L, "h" + hosts);
        assertThat(fleet.count(hosts)).isEqualTo(1L);
    }

    @Test
    void placementLeavesACommandThatFailsOnAMajority() {
        Fleet fleet = placed(4);
        for (String host : List.of("h2", "h3")) {
            fleet.disk(host, 1).duringNextUpdate(() -> {
                throw new IllegalStateException("a bug");
            });
        }
        fleet.write(1);

        fleet.stage.runFor(60_000);

        assertThat(fleet.host(1).info(1).membership().all()).containsOnlyKeys(1L, 2L, 3L);
        assertThat(fleet.disks).containsKeys("h2/1", "h3/1");
    }

    private static Fleet placed(int hosts) {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK, (host, config) -> config.placement(true)).create(1, 3);
        Map<String, PlacementConfig.Host> placed = new TreeMap<>();
        for (int host = 1; host <= hosts; host++) {
            fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3"));
            placed.put("h" + host, new PlacementConfig.Host("", "", false));
        }
        PlacementConfig config = PlacementConfig.ofRegistry(3, placed)
                .withBalancing(new PlacementConfig.Balancing(8, 8, 0, Duration.ofSeconds(5)));
        fleet.await(fleet.host(1).placement().update(config, Fleet.TIMEOUT));
        return fleet;
    }
}

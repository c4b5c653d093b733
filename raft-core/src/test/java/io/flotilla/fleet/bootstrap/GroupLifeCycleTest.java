package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.Outcome;
import io.flotilla.RecordedReplica;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.GroupFeatures;
import io.flotilla.testkit.CounterMachine;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupLifeCycleTest {
    private final Fleet fleet = new Fleet(ON_DISK).create(1, 3);

    @Test
    void destroyReachesAMemberThatWasDownAndLeavesNothing() {
        fleet.write(1);
        fleet.compact(1, 2, 3);
        fleet.crash(3);

        fleet.await(CompletableFuture.allOf(
                fleet.host(4).groups().destroy(1, TIMEOUT),
                fleet.host(2).groups().destroy(1, TIMEOUT)));
        fleet.stage.runFor(500);
        IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        fleet.until(fleet.disks::isEmpty);
        fleet.stage.runFor(100);

        fleet.stage.hosts().forEach((name, host) -> {
            assertThat(host.groups().recorded()).isEmpty();
            assertThat(host.info().groups()).isEmpty();
            assertThat(fleet.stage.snapshots(name).names()).isEmpty();
            fleet.assertFails(
                    host.propose(1, COMMAND, TIMEOUT, Routing.FORWARD),
                    FlotillaException.GroupDestroyed.class,
                    Outcome.NOT_APPLIED);
        });
        assertThatThrownBy(() -> fleet.create(1, 3)).isInstanceOf(FlotillaException.GroupDestroyed.class);
    }

    @Test
    void deletedReplicaNeverVotesAgainButItsHostCanRejoin() {
        fleet.write(1);
        Groups groups = fleet.host(3).groups();
        fleet.assertFails(groups.deleteReplica(1), FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        assertThat(groups.recorded()).containsExactly(new RecordedReplica(1, 3, ON_DISK, false));

        fleet.await(groups.deleteReplica(1));
        fleet.restart(3);
        fleet.await(fleet.host(3).addMember(1, "h4", "", TIMEOUT));
        fleet.await(fleet.host(3).transferLeadership(1, "h2", TIMEOUT));
        fleet.stage.runFor(1_000); // the new leader invites the deleted replica
        assertThat(fleet.host(3).groups().recorded()).isEmpty();
        assertThat(fleet.disks).doesNotContainKey("h3/1");

        fleet.await(fleet.host(3).groups().removeMember(1, "h3", TIMEOUT));
        fleet.await(fleet.host(3).addMember(1, "h3", "", TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void failedCleanupIsRepeatedAtTheNextStart() {
        fleet.cleanupFails = true;
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.stage.runFor(1_000);
        assertThat(fleet.disks).containsKey("h3/1");

        fleet.cleanupFails = false;
        fleet.restart(3);
        fleet.stage.runFor(1);

        assertThat(fleet.disks).doesNotContainKey("h3/1");
    }

    @Test
    void startAllReportsFailuresAndStartsTheRest() {
        fleet.create(2, 3);
        fleet.crash(3);

        assertThat(fleet.stage
                        .start("h3")
                        .groups()
                        .startAll(group -> group == 1
                                ? CounterMachine.factory()
                                : fleet.disk("h3", group).factory()))
                .containsOnlyKeys(1L);
        assertThat(fleet.host(3).groups().recorded())
                .extracting(RecordedReplica::started)
                .containsExactly(false, true);
    }

    @Test
    void snapshotIsImportedUnderANewIdIntoRunningHosts(@TempDir Path directory) {
        Path file = directory.resolve("export");
        fleet.await(fleet.await(fleet.host(1).openSession(1, TIMEOUT)).propose(COMMAND, TIMEOUT));
        fleet.host(2).exportSnapshot(1, file);
        Map<Long, String> members = new TreeMap<>(Map.of(3L, "h3", 4L, "h4"));
        assertThatThrownBy(() -> fleet.host(4)
                        .groups()
                        .importSnapshot(GroupConfig.founding(2, 4, members), file, CounterMachine.factory()))
                .isInstanceOf(FlotillaException.BadSnapshot.class);
        assertThat(fleet.stage.snapshots("h4").names()).isEmpty();

        members.forEach((id, host) -> fleet.stage
                .host(host)
                .groups()
                .importSnapshot(
                        GroupConfig.founding(2, id, members),
                        file,
                        fleet.disk(host, 2).factory()));

        assertThat(fleet.await(fleet.host(4).propose(2, COMMAND, TIMEOUT, Routing.FORWARD))
                        .value())
                .isEqualTo(2);
        fleet.restart(4);
        assertThat(fleet.await(fleet.host(4).read(2, "count", TIMEOUT))).isEqualTo(2L);
        assertThat(fleet.host(4).info(2).membership().features()).isEqualTo(GroupFeatures.NONE);
        assertThat(fleet.count(3)).isEqualTo(1L);
    }
}

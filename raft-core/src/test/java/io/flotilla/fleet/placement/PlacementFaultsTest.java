package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Placement beside a host that fails. The groups start on h1 to h3, and h1 leads them. */
@Tag("slow")
class PlacementFaultsTest {
    private static final int GROUPS = 4;

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> config.placement(true));

    PlacementFaultsTest() {
        fleet.start(5);
        LongStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        IntStream.rangeClosed(1, 3).forEach(host -> fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3")));
        fleet.await(fleet.host(1).transferLeadership(Placement.METADATA_GROUP, "h1", TIMEOUT));
    }

    @Test
    void hostWithAStalledDiskGetsNoLeadershipsAndIsNotReady() {
        fleet.stage.hangStore("h3", true);
        writeToAll();
        fleet.stage.runFor(6000);
        configure(3, "h1", "h2", "h3");
        fleet.until(() -> led(2) == GROUPS / 2);

        for (int round = 0; round < 100; round++) {
            long startMs = fleet.stage.nowMs();
            writeToAll();
            assertThat(fleet.stage.nowMs() - startMs).isLessThan(GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS / 2);
            fleet.stage.runFor(100);
        }
        assertThat(fleet.host(3).health().ready()).isFalse();
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.LOG_STORE_STALLED))
                .isNotEmpty();

        fleet.stage.hangStore("h3", false);
        fleet.until(() -> led(3) > 0 && fleet.host(3).health().ready());
    }

    @Test
    void failedJoinIsReportedAndRetried() {
        fleet.failingToOpen.add("h4");
        fleet.await(fleet.host(1).groups().findLeader(1, TIMEOUT));
        var added = fleet.host(1).addMember(1, "h4", "", TIMEOUT);
        fleet.until(() -> Problems.names(fleet.host(4).health(), ProblemKind.JOIN_FAILED, 1));
        assertThat(fleet.host(4).status()).contains("cannot create or open its state machine: java.io.IOException");

        fleet.failingToOpen.clear();
        assertThat(fleet.await(added).voters()).containsValue("h4");
        fleet.until(() -> fleet.host(4).health().problems().isEmpty());
    }

    @Test
    void hostThatCannotTakeReplicasIsReportedAndAvoided() {
        fleet.failingToOpen.add("h4");
        configure(3, "h1", "h2", "h3");
        configure(3, "h1", "h2", "h4", "h5");

        fleet.until(() -> fleet.host(1).health().has(ProblemKind.HOST_AVOIDED, "h4"));
        assertThat(fleet.host(1).status()).contains("cannot create or open its state machine: java.io.IOException");
        fleet.until(() -> !config().hosts().containsKey("h3"));
        assertThat(replicas(5)).isEqualTo(GROUPS);
        fleet.until(() -> led(5) > 0);

        fleet.failingToOpen.clear();
        assertThat(fleet.stage.runUntil(() -> replicas(4) == 3, 120_000)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true, no space left", "false, open its state machine: java.io.IOException"})
    void rebuildThatPlacementGivesUpNamesTheCause(boolean fullDisk, String cause) {
        configure(3, "h1", "h2", "h3");
        IntStream.range(0, 3).forEach(each -> fleet.write(1));
        fleet.compact(1, 2, 3);
        if (fullDisk) {
            fleet.stage.snapshots("h3").setFull(true);
        } else {
            fleet.failingToOpen.add("h3");
        }

        assertThat(fleet.failure(fleet.host(3).groups().rebuild(1, Duration.ofMinutes(1))))
                .hasMessageContainingAll("was removed", cause, "unless placement restores");

        fleet.stage.snapshots("h3").setFull(false);
        fleet.failingToOpen.clear();
        fleet.until(() -> fleet.host(3).reads().hasActiveVoter(1), 120_000);
        assertThat(fleet.count(3)).isEqualTo(3L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletedReplicaIsRebuilt(boolean pinned) {
        configure(3, "h1", "h2", "h3");
        if (pinned) {
            fleet.await(fleet.host(1)
                    .placement()
                    .update(config().withPins(Map.of(1L, List.of("h1", "h2", "h3"))), TIMEOUT));
        }
        fleet.write(1);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.await(fleet.host(3).groups().deleteReplica(1));

        fleet.until(() -> fleet.host(3).reads().hasActiveVoter(1));
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void leavingHostIsKeptWhileItsOnlyCopyIsStopped() {
        configure(1, "h1", "h2", "h3", "h4");
        fleet.until(() -> replicas(4) == 1 && IntStream.rangeClosed(1, 3).allMatch(host -> replicas(host) == 1));
        fleet.crash(4);
        NodeHost reopened = fleet.stage.start("h4");
        configure(1, "h1", "h2", "h3");
        fleet.stage.runFor(15_000);
        assertThat(config().hosts()).containsKey("h4");

        assertThat(reopened.groups().startAll(group -> fleet.factory("h4", group)))
                .isEmpty();
        fleet.until(() -> !config().hosts().containsKey("h4"));
        writeToAll();
    }

    @Test
    void groupOnAHostOutsideTheConfigurationIsMoved() {
        fleet.host(5)
                .startReplica(GroupConfig.founding(GROUPS + 1, 1, Map.of(1L, "h5")), fleet.factory("h5", GROUPS + 1));
        fleet.await(fleet.host(1)
                .placement()
                .update(PlacementConfig.of(1, GROUPS + 1, 3, hosts("h1", "h2", "h3")), TIMEOUT));

        fleet.until(() -> replicas(5) == 0 && replicas(1) == GROUPS + 1);
        assertThat(fleet.host(5).placement().cached()).isNull();
    }

    @Test
    void unmanagedGroupOnALeavingHostIsReported() {
        configure(3, "h1", "h2", "h3");
        fleet.create(100, 3);
        configure(3, "h1", "h2", "h4");

        fleet.until(() -> Problems.names(fleet.host(1).health(), ProblemKind.MOVE_BLOCKED, 100));
    }

    @Test
    void replicaThatFailedToStartIsInTheHealthUntilItStarts() {
        fleet.crash(2);
        fleet.failingToOpen.add("h2");
        NodeHost host = fleet.stage.start("h2");
        assertThat(host.groups().startAll(group -> fleet.factory("h2", group))).hasSize(GROUPS);
        fleet.stage.runFor(5000);
        assertThat(host.health().ready()).isFalse();
        assertThat(host.health()).matches(found -> Problems.names(found, ProblemKind.START_FAILED, 1));
        assertThat(host.status()).contains("cannot create or open its state machine: java.io.IOException");

        fleet.failingToOpen.clear();
        assertThat(host.groups().startAll(group -> fleet.factory("h2", group))).isEmpty();
        fleet.until(() -> host.health().ready() && host.health().problems().isEmpty());
    }

    private void configure(int replicas, String... hostIds) {
        PlacementConfig current = fleet.await(fleet.host(1).placement().read(TIMEOUT));
        PlacementConfig next = PlacementConfig.of(1, GROUPS, replicas, hosts(hostIds))
                .withVersion(current == null ? 0 : current.version());
        fleet.await(fleet.host(1).placement().update(next, TIMEOUT));
    }

    private static Map<String, PlacementConfig.Host> hosts(String... hostIds) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        List.of(hostIds).forEach(id -> hosts.put(id, new PlacementConfig.Host("", "", false)));
        return hosts;
    }

    private PlacementConfig config() {
        return requireNonNull(fleet.host(1).placement().cached());
    }

    private void writeToAll() {
        LongStream.rangeClosed(1, GROUPS)
                .forEach(group -> fleet.await(fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD)));
    }

    private long replicas(int host) {
        return fleet.host(host).groups().recorded().stream()
                .filter(replica -> replica.groupId() != Placement.METADATA_GROUP)
                .count();
    }

    private long led(int host) {
        return fleet.host(host).info().groups().stream()
                .filter(info -> info.groupId() != Placement.METADATA_GROUP && info.replicaRole() == ReplicaRole.LEADER)
                .count();
    }
}

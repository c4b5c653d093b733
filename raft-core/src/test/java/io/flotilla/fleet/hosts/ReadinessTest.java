package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.HOSTS;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host is ready only while it does its share, and its problems are worth an alert. */
@Tag("slow")
class ReadinessTest {
    private final Fleet fleet = Fleet.blocking(ON_DISK, (host, config) -> config.placement(true));

    private void enablePlacement(int maxMoves) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String hostId : HOSTS) {
            fleet.stage.host(hostId).placement().bootstrap(HOSTS);
            hosts.put(hostId, new PlacementConfig.Host("", "", false));
        }
        fleet.await(fleet.host(1).placement().update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT));
        fleet.await(fleet.host(1).groups().create(1, TIMEOUT));
        setMaxMoves(maxMoves);
    }

    private void setMaxMoves(int maxMoves) {
        configure(config -> config.withBalancing(new PlacementConfig.Balancing(maxMoves, 1, 4, Duration.ZERO)));
    }

    private void configure(UnaryOperator<PlacementConfig> change) {
        Placement placement = fleet.host(1).placement();
        fleet.await(placement.update(change.apply(requireNonNull(placement.cached())), TIMEOUT));
    }

    private boolean isReady(int host) {
        return fleet.host(host).health().ready();
    }

    private void assertStaysUnready(int host) {
        assertThat(isReady(host) || fleet.stage.runUntil(() -> isReady(host), 10_000))
                .isFalse();
    }

    @Test
    void newHostWithoutGroupsBecomesReadyAlthoughAPeerIsDown() {
        assertThat(fleet.stage.runUntil(() -> isReady(1), 2_000)).isTrue();
    }

    @Test
    void recordedReplicaCountsUntilItHasStartedOrIsLeftStopped() {
        fleet.create(1, 3).create(2, 3).crash(3);
        Groups groups = fleet.stage.start("h3").groups();
        assertStaysUnready(3);
        var unused = groups.startAllAsync(group -> {
            if (group == 2) {
                return null;
            }
            fleet.stage.block("h3", 12_000);
            return fleet.factory("h3", group);
        });
        assertStaysUnready(3);
        assertThat(fleet.host(3).health().missingReplicas())
                .singleElement()
                .asString()
                .contains("[1:3]");

        fleet.until(() -> isReady(3));
        fleet.await(groups.stopReplica(1));
        assertThat(isReady(3)).isTrue();
    }

    @Test
    void wipedHostWaitsForItsReplacementsAcrossRestarts() {
        enablePlacement(0);
        fleet.crash(3);
        fleet.stage.wipe("h3");
        fleet.disks.remove("h3/1");
        fleet.start(3);
        assertStaysUnready(3);
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.REPLICAS_LOST))
                .singleElement()
                .asString()
                .contains("maxMoves");
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.TOO_FEW_COPIES).toString())
                .containsPattern("\\b2\\D+3\\b");
        fleet.stage.partition(List.of("h3"), List.of("h1", "h2", "h4"));
        fleet.restart(3);
        assertStaysUnready(3);

        fleet.stage.heal();
        setMaxMoves(8);
        fleet.until(() -> isReady(3), 60_000);
        assertThat(fleet.host(3).reads().hasActiveVoter(1)).isTrue();
    }

    @Test
    void wipedHostWithoutPlacementWaitsUntilItIsAddedAgain() {
        Fleet plain = new Fleet(ON_DISK).create(1, 3);
        plain.wipe(3);
        assertThat(plain.stage.runUntil(() -> plain.host(3).health().ready(), 10_000))
                .isFalse();
        plain.await(plain.host(1).addMember(1, "h3", "", TIMEOUT));
        plain.until(() -> plain.host(3).health().ready());
    }

    @Test
    void moveToAHostDoesNotMakeItUnready() {
        enablePlacement(8);
        fleet.write(1);
        fleet.stage.runFor(30_000);
        fleet.disk("h4", 1).beforeRecovery = () -> fleet.stage.block("h4", 5_000);
        configure(config -> config.withHost("h4", new PlacementConfig.Host("", "", false)));
        fleet.until(() -> fleet.host(4).placement().cached() != null);
        configure(config -> config.withPins(Map.of(1L, List.of("h1", "h2", "h4"))));

        fleet.until(
                () -> {
                    assertThat(isReady(4)).as(fleet.host(4)::status).isTrue();
                    return fleet.host(4).reads().hasActiveVoter(1);
                },
                60_000);
    }

    @Test
    void importedGroupIsReportedUntilItHasItsCopies(@TempDir Path directory) {
        enablePlacement(8);
        fleet.write(1);
        fleet.host(1).exportSnapshot(1, directory.resolve("backup"));
        fleet.host(1)
                .groups()
                .importSnapshot(
                        GroupConfig.founding(2, 1, Map.of(1L, "h1")),
                        directory.resolve("backup"),
                        fleet.factory("h1", 2));
        fleet.await(fleet.host(1).ready(2, TIMEOUT));

        assertThat(fleet.host(1).health().problemsOf(ProblemKind.TOO_FEW_COPIES))
                .anyMatch(problem ->
                        Objects.equals(problem.group(), 2L) && problem.text().matches(".*\\b1\\D+3\\b.*"));
        assertThat(fleet.host(1).info().underReplicatedGroups()).isOne();
        fleet.until(() -> fleet.host(1).info().underReplicatedGroups() == 0, 60_000);
    }

    @Test
    void busyGroupWithALeaderHasNoProblems() {
        fleet.start(5);
        fleet.create(1, 3).stage.setDelays(40);
        fleet.stage.runFor(5_000);
        fleet.keepWriting(fleet.host(1), 1);
        for (int round = 0; round < 9; round++) {
            var unused = fleet.host(1).transferLeadership(1, HOSTS.get(round % 3), TIMEOUT);
            fleet.stage.runUntil(
                    () -> { // A host is unready, and says so, for the moment in which it knows no leader.
                        assertThat(HOSTS)
                                .filteredOn(
                                        host -> fleet.stage.host(host).leader(1).isKnown())
                                .flatMap(host -> fleet.stage.host(host).health().problems())
                                .isEmpty();
                        return false;
                    },
                    2_300);
        }
        assertThat(fleet.writes()).isGreaterThan(50);
    }

    @Test
    void stopOfAnUnstartedReplicaSucceedsOnce() {
        fleet.create(1, 3).crash(3);
        Groups groups = fleet.stage.start("h3").groups();
        fleet.await(groups.stopReplica(1));
        fleet.until(() -> isReady(3));
        assertThat(fleet.failure(groups.stopReplica(1))).isInstanceOf(FlotillaException.UnknownGroup.class);
    }

    @Test
    void stopCancelsAQueuedStart() {
        fleet.create(1, 3).crash(3);
        Groups groups = fleet.stage.start("h3").groups();
        var started = groups.startAllAsync(group -> fleet.factory("h3", group));
        fleet.await(groups.stopReplica(1));
        assertThat(fleet.await(started)).isEmpty();
        assertThat(fleet.host(3).info().groups()).isEmpty();

        assertThat(groups.startAll(group -> fleet.factory("h3", group))).isEmpty();
        fleet.await(groups.ready(1, TIMEOUT));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedReplicaIsNoCopyAfterARestart(boolean failsToOpen) {
        enablePlacement(0);
        if (failsToOpen) {
            fleet.failingToOpen.add("h3");
        } else {
            fleet.disk("h3", 1).duringNextUpdate(() -> {
                throw new IllegalStateException("a bug");
            });
        }
        fleet.write(1);
        fleet.stage.runFor(2_000);
        fleet.crash(3);
        assertThat(fleet.stage.start("h3").groups().startAll(group -> fleet.factory("h3", group)))
                .containsOnlyKeys(1L);
        fleet.stage.runFor(2_000);

        assertThat(fleet.host(3).info().underReplicatedGroups()).isOne();
        assertThat(fleet.host(3).health()).matches(found -> Problems.names(found, ProblemKind.TOO_FEW_COPIES, 1));
    }

    /** The change that replaces an initial member records every store except the lost one. */
    @Test
    void lostInitialMemberIsNoCopyWhileItIsReplaced() {
        fleet.create(1, 3);
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String hostId : HOSTS) {
            fleet.stage.host(hostId).placement().bootstrap(HOSTS);
            hosts.put(hostId, new PlacementConfig.Host("", "", false));
        }
        fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, 1, 3, hosts), TIMEOUT));
        fleet.write(1);
        fleet.crash(3);
        fleet.stage.wipe("h3");
        fleet.disks.remove("h3/1");
        fleet.failingToOpen.add("h3");
        fleet.start(3);

        fleet.until(() -> fleet.host(1).info(1).membership().isChanging());

        assertThat(fleet.host(1).health()).matches(found -> Problems.names(found, ProblemKind.TOO_FEW_COPIES, 1));
        assertThat(isReady(3)).isFalse();
    }

    @Test
    void witnessIsNoCopy() {
        enablePlacement(0);
        MemberSpec voter = MemberSpec.voter("");
        MemberSpec witness = new MemberSpec(MemberRole.WITNESS, "");
        fleet.await(fleet.host(1).groups().reconfigure(1, Map.of("h1", voter, "h2", voter, "h4", witness), TIMEOUT));

        assertThat(fleet.host(1).info().underReplicatedGroups()).isOne();
        assertThat(fleet.host(1).health()).matches(found -> Problems.names(found, ProblemKind.TOO_FEW_COPIES, 1));
        assertThat(fleet.host(1).status()).contains("add a voter yourself");
    }
}

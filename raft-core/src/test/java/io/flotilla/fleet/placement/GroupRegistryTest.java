package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Groups;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The metadata group is on h1 to h3. */
@Tag("slow")
class GroupRegistryTest {
    private boolean joining;
    private final Fleet fleet = new Fleet(IN_MEMORY, (host, config) -> {
        config.placement(true);
        if (joining) {
            config.joining(true);
        }
    });

    @BeforeEach
    void bootstrap() {
        fleet.start(5);
        IntStream.rangeClosed(1, 3).forEach(host -> fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3")));
    }

    private static PlacementConfig config(int hostCount) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        IntStream.rangeClosed(1, hostCount)
                .forEach(host -> hosts.put("h" + host, new PlacementConfig.Host("", "", false)));
        return PlacementConfig.ofRegistry(3, hosts);
    }

    private void enable(PlacementConfig config) {
        fleet.await(fleet.host(1).placement().update(config, TIMEOUT));
        fleet.await(groups(1).list(TIMEOUT));
    }

    private void enableWithGroupOneOn(String... hosts) {
        enable(config(5).withPins(Map.of(1L, List.of(hosts))));
    }

    private Groups groups(int host) {
        return fleet.host(host).groups();
    }

    private GroupState state(long group) {
        return fleet.await(groups(1).state(group, TIMEOUT));
    }

    private boolean reports(ProblemKind kind, long group) {
        return fleet.stage.hosts().values().stream().anyMatch(host -> Problems.names(host.health(), kind, group));
    }

    private List<Problem> problems() {
        return fleet.stage.hosts().values().stream()
                .flatMap(host -> host.health().problemValues().stream())
                .toList();
    }

    private long replicasOn(int host) {
        return groups(host).recorded().stream()
                .filter(each -> each.groupId() != Placement.METADATA_GROUP)
                .count();
    }

    @Test
    void concurrentCallersGetEvenlySpreadGroupsWithoutAnElectionTimeout() {
        enable(config(5));
        long startMs = fleet.stage.nowMs();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (long group = -5; group < 5; group++) {
            calls.add(groups(4).create(group << 40, TIMEOUT));
            calls.add(groups(2).create(group << 40, TIMEOUT));
        }
        calls.forEach(fleet::await);

        assertThat(fleet.stage.nowMs() - startMs).isLessThan(1_000);
        assertThat(fleet.await(groups(5).list(TIMEOUT)).values()).hasSize(10).containsOnly(GroupState.ACTIVE);
        assertThat(IntStream.rangeClosed(1, 5).mapToLong(this::replicasOn)).containsOnly(6L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void memberThatWasDownJoinsWhenItReturns(boolean wiped) {
        enable(config(3));
        fleet.crash(3);
        fleet.await(groups(1).create(1, TIMEOUT));
        fleet.write(1);
        fleet.stage.runFor(20_000);
        if (wiped) {
            fleet.stage.wipe("h3");
        }
        fleet.start(3);

        fleet.until(() -> fleet.host(3).reads().hasActiveVoter(1));
        assertThat(fleet.count(3)).isEqualTo(1L);
        fleet.await(groups(3).create(2, TIMEOUT));
        fleet.restart(3);
        fleet.until(
                () -> fleet.host(3).health().ready() && fleet.host(3).reads().hasActiveVoter(2));
    }

    @Test
    void blockedCreationIsReportedAndFinishesWithoutItsCaller() {
        enable(config(3));
        fleet.failingToOpen.addAll(List.of("h1", "h2"));
        assertThatThrownBy(() -> fleet.await(groups(4).create(1, TIMEOUT))).hasMessageContaining("too many open files");
        assertThat(reports(ProblemKind.REGISTRY_BLOCKED, 1)).isTrue();
        assertThat(state(1)).isEqualTo(GroupState.CREATING);
        fleet.crash(4);
        for (int host = 1; host <= 3; host++) {
            fleet.await(groups(host).snapshot(Placement.METADATA_GROUP, TIMEOUT));
        }
        IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        fleet.failingToOpen.clear();
        fleet.stage.runFor(10_000);

        assertThat(state(1)).isEqualTo(GroupState.ACTIVE);
        assertThat(problems())
                .map(Problem::kind)
                .doesNotContain(ProblemKind.REGISTRY_BLOCKED, ProblemKind.MOVE_BLOCKED);
        fleet.write(1);
    }

    @Test
    void creationThatLosesItsQuorumFailsAndCanBeDestroyed() {
        enableWithGroupOneOn("h3", "h4", "h5");
        fleet.failingToOpen.addAll(List.of("h4", "h5"));
        fleet.assertFails(groups(1).create(1, TIMEOUT), FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        fleet.wipe(4);
        fleet.wipe(5);
        fleet.failingToOpen.clear();
        fleet.stage.runFor(5_000);

        assertThat(state(1)).isEqualTo(GroupState.FAILED);
        assertThat(reports(ProblemKind.REGISTRY_BLOCKED, 1)).isTrue();
        fleet.assertFails(groups(1).create(1, TIMEOUT), FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);
        fleet.crash(3);
        fleet.await(groups(1).destroy(1, TIMEOUT));
        fleet.start(3);
        fleet.until(() -> replicasOn(3) == 0);
    }

    @Test
    void replicaIsNotRepairedWhileTheRegistryMayStartAQuorumBesideIt() {
        enableWithGroupOneOn("h3", "h4", "h5");
        fleet.failingToOpen.addAll(List.of("h3", "h4"));
        fleet.assertFails(groups(1).create(1, TIMEOUT), FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        fleet.crash(5);

        try (StoppedHost stopped = fleet.stage.stopped("h5")) {
            assertThatThrownBy(() -> stopped.repair(stopped.plan(1)))
                    .isInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining("discard it instead");
            stopped.discard(1);
        }

        fleet.failingToOpen.clear();
        fleet.start(5);
        fleet.until(() -> fleet.host(5).reads().hasActiveVoter(1));
        fleet.write(1);
        assertThat(fleet.count(5)).isEqualTo(1L);
    }

    @Test
    void unreachableGroupIsNotAbsentAndIsNeverCreatedAgain() {
        enableWithGroupOneOn("h5");
        fleet.await(groups(1).create(1, TIMEOUT));
        fleet.wipe(5);

        fleet.assertFails(
                fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD),
                FlotillaException.UnknownGroup.class,
                Outcome.NOT_APPLIED);
        assertThat(state(1)).isEqualTo(GroupState.ACTIVE);
        assertThat(state(2)).isEqualTo(GroupState.ABSENT);
        fleet.assertFails(groups(5).create(1, TIMEOUT), FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        assertThat(replicasOn(5)).isZero();
    }

    @Test
    void tooFewHostsRecordNothing() {
        enableWithGroupOneOn("h3", "h4", "h5");
        fleet.crash(4);
        fleet.crash(5);
        fleet.stage.runFor(5_000);

        assertThatThrownBy(() -> fleet.await(groups(1).create(1, TIMEOUT))).hasMessageContaining("too few hosts");
        assertThat(state(1)).isEqualTo(GroupState.ABSENT);
        fleet.await(groups(1).create(2, TIMEOUT));
    }

    @Test
    void existingGroupsAndTombstonesAreRecordedBeforeAnyCreation() {
        fleet.await(groups(5).create(1, List.of("h5"), TIMEOUT));
        fleet.write(5);
        fleet.create(2, 3).await(groups(1).destroy(2, TIMEOUT));
        fleet.crash(5);
        fleet.await(fleet.host(1).placement().update(config(5), TIMEOUT));
        assertThatThrownBy(() -> fleet.await(groups(1).create(1, TIMEOUT))).hasMessageContaining("must be up once");
        assertThat(problems())
                .anyMatch(problem -> problem.kind() == ProblemKind.REGISTRY_BLOCKED
                        && problem.text().contains("h5"));

        fleet.start(5);
        fleet.await(groups(1).create(1, TIMEOUT));

        assertThat(fleet.count(5)).isEqualTo(1L);
        fleet.assertFails(groups(4).create(2, TIMEOUT), FlotillaException.GroupDestroyed.class, Outcome.NOT_APPLIED);
        fleet.restart(4);
        assertThatThrownBy(() -> fleet.host(4)
                        .startReplica(GroupConfig.founding(3, 1, Map.of(1L, "h4")), fleet.factory("h4", 3)))
                .hasMessageContaining("the group registry is on");
    }

    @Test
    void registrationThatCommitsSlowlyIsNotProposedAgain() {
        fleet.await(fleet.host(1).transferLeadership(Placement.METADATA_GROUP, 1, TIMEOUT));
        fleet.await(fleet.host(1).placement().update(config(5), TIMEOUT));
        long configIndex = fleet.host(1).info(Placement.METADATA_GROUP).lastIndex();
        List<String> followers = List.of("h2", "h3");
        followers.forEach(host -> fleet.stage.hangStore(host, true));

        fleet.stage.runFor(15_000);

        assertThat(fleet.host(1).info(Placement.METADATA_GROUP).lastIndex() - configIndex)
                .as("proposals for five hosts")
                .isBetween(1L, 5L);
        followers.forEach(host -> fleet.stage.hangStore(host, false));
        assertThat(fleet.await(groups(1).list(TIMEOUT))).isEmpty();
    }

    @Test
    void destructionIsRecordedAfterItsCallerDies() {
        enableWithGroupOneOn("h5");
        fleet.await(groups(1).create(1, TIMEOUT));
        fleet.stage.setDelay("h5", "h4", 200);
        var unused = groups(4).destroy(1, TIMEOUT);
        fleet.until(() -> replicasOn(5) == 0);
        fleet.crash(4);
        fleet.stage.runFor(8_000);

        assertThat(state(1)).isEqualTo(GroupState.DESTROYED);
        assertThat(fleet.await(groups(1).list(TIMEOUT))).isEmpty();
    }

    @Test
    void hostWithoutTheConfigurationCannotDestroyTheMetadataGroup() {
        enable(config(5));
        fleet.crash(5);
        fleet.stage.wipe("h5");
        fleet.start(5);

        fleet.assertFails(
                groups(5).destroy(Placement.METADATA_GROUP, TIMEOUT),
                FlotillaException.InvalidRequest.class,
                Outcome.NOT_APPLIED);
        assertThat(state(1)).isEqualTo(GroupState.ABSENT);
    }

    @Test
    void stoppedGroupOnAHostOutsideTheConfigurationIsRecorded() {
        fleet.await(groups(5).create(1, List.of("h5"), TIMEOUT));
        fleet.await(groups(5).stopReplica(1));

        enable(config(3));

        assertThat(state(1)).isEqualTo(GroupState.ACTIVE);
    }

    /** Unlike {@link Fleet#wipe}, returns before the host has met its peers. */
    private void startWiped(int host) {
        fleet.crash(host);
        fleet.stage.wipe("h" + host);
        fleet.start(host);
    }

    private void createGroupOneOn(String... hosts) {
        enableWithGroupOneOn(hosts);
        fleet.await(groups(1).create(1, TIMEOUT));
        fleet.write(1);
    }

    private static GroupConfig alone(long group, int host) {
        return GroupConfig.founding(group, 1, Map.of(1L, "h" + host));
    }

    private PlacementConfig stored() {
        return Objects.requireNonNull(fleet.await(fleet.host(1).placement().read(TIMEOUT)));
    }

    private void awaitThreeVoters(long group) {
        fleet.until(() -> fleet.stage.hosts().values().stream()
                        .filter(host -> host.reads().hasActiveVoter(group))
                        .count()
                == 3);
    }

    @Test
    void wipedHostRefusesToBootstrapEvenWithoutAMetadataQuorum() {
        createGroupOneOn("h3", "h4", "h5");
        fleet.crash(1);
        fleet.crash(2);
        startWiped(5);

        assertThatThrownBy(() -> fleet.host(5).startReplica(alone(1, 5), fleet.factory("h5", 1)))
                .hasMessageContaining("the group registry is on");
    }

    @Test
    void twoWipedHostsCannotBootstrapTogether() {
        createGroupOneOn("h1", "h2", "h3");
        startWiped(4);
        startWiped(5);
        GroupConfig group = GroupConfig.founding(1, 5, Map.of(4L, "h4", 5L, "h5"));

        assertThatThrownBy(() -> fleet.host(5).startReplica(group, fleet.factory("h5", 1)))
                .hasMessageContaining("the group registry is on");
    }

    @Test
    void newHostOutsideTheConfigurationRefusesNamedHosts() {
        enable(config(3));
        fleet.wipe(5);

        assertThatThrownBy(() -> fleet.await(groups(5).create(1, List.of("h5"), TIMEOUT)))
                .hasMessageContaining("the group registry is on");
    }

    @Test
    void destructionOnAWipedHostIsRecordedAtOnce() {
        createGroupOneOn("h4");
        startWiped(5);
        fleet.await(groups(5).destroy(1, TIMEOUT));

        assertThat(state(1)).isEqualTo(GroupState.DESTROYED);
    }

    @Test
    void hostWithoutPlacementCannotDestroyTheMetadataGroup() {
        enable(config(3));
        fleet.stage.configure((host, config) -> config.placement(false));
        fleet.restart(5);
        fleet.stage.runFor(2_000);

        fleet.assertFails(
                groups(5).destroy(Placement.METADATA_GROUP, TIMEOUT),
                FlotillaException.InvalidRequest.class,
                Outcome.NOT_APPLIED);
        assertThat(state(1)).isEqualTo(GroupState.ABSENT);
    }

    @Test
    void forcedDestructionReleasesTheHostOfALostGroup() {
        createGroupOneOn("h5");
        fleet.crash(5);
        fleet.await(fleet.host(1).placement().update(config(4).withVersion(stored().version()), TIMEOUT));
        assertThatThrownBy(() -> fleet.await(groups(1).destroy(1, TIMEOUT))).hasMessageContaining("forceDestroy");
        assertThat(stored().hosts()).containsKey("h5");

        fleet.await(groups(1).forceDestroy(1, TIMEOUT));
        fleet.await(groups(2).forceDestroy(1, TIMEOUT));
        fleet.stage.runFor(10_000);

        assertThat(stored().hosts()).doesNotContainKey("h5");
        fleet.assertFails(groups(1).create(1, TIMEOUT), FlotillaException.GroupDestroyed.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                groups(1).forceDestroy(2, TIMEOUT), FlotillaException.UnknownGroup.class, Outcome.NOT_APPLIED);
        assertThat(state(2)).isEqualTo(GroupState.ABSENT);
        fleet.start(5);
        fleet.until(() -> replicasOn(5) == 0);
    }

    @Test
    void forcedDestructionDeletesSleepingReplicas() {
        createGroupOneOn("h3", "h4", "h5");
        fleet.stage.runFor(60_000);
        fleet.await(groups(1).forceDestroy(1, TIMEOUT));

        fleet.until(() -> replicasOn(3) + replicasOn(4) + replicasOn(5) == 0);
    }

    @Test
    void importIsRecordedOnceAndReplicated(@TempDir Path directory) {
        createGroupOneOn("h4");
        Path file = directory.resolve("export");
        groups(4).exportSnapshot(1, file);
        var factory = fleet.factory("h5", 2);
        assertThatThrownBy(() -> groups(5).importSnapshot(alone(1, 5), file, factory))
                .hasMessageContaining("already in the registry");
        assertThatThrownBy(() -> groups(5).importSnapshot(alone(2, 4), file, factory))
                .hasMessageContaining("name only host h5");
        assertThatThrownBy(() -> groups(5).importSnapshot(alone(2, 5), directory.resolve("missing"), factory))
                .isInstanceOf(FlotillaException.BadSnapshot.class);
        assertThat(state(2)).isEqualTo(GroupState.ABSENT);
        fleet.failingToOpen.add("h5");
        assertThatThrownBy(() -> groups(5).importSnapshot(alone(2, 5), file, fleet.factory("h5", 2)))
                .hasMessageContaining("too many open files");
        fleet.failingToOpen.clear();

        groups(5).importSnapshot(alone(2, 5), file, factory);
        assertThat(fleet.await(fleet.host(5).read(2, "count", TIMEOUT))).isEqualTo(1L);
        fleet.restart(5);
        awaitThreeVoters(2);

        startWiped(5);
        assertThatThrownBy(() -> groups(5).importSnapshot(alone(2, 5), file, factory))
                .hasMessageContaining("already in the registry");
    }

    @Test
    void groupWithoutAQuorumIsRepairedOffline() {
        createGroupOneOn("h3", "h4", "h5");
        fleet.count(3);
        startWiped(4);
        startWiped(5);
        fleet.crash(3);
        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            stopped.repair(stopped.plan(1));
        }
        fleet.start(3);

        awaitThreeVoters(1);
        assertThat(fleet.count(5)).isEqualTo(1L);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void lostGroupIsRestoredOfflineUnderItsId(int host, @TempDir Path directory) {
        createGroupOneOn("h5");
        Path file = directory.resolve("export");
        groups(5).exportSnapshot(1, file);
        fleet.wipe(5);
        importOffline(host, file);
        joining = host == 5;
        fleet.start(host);
        fleet.await(fleet.host(1).placement().update(stored().withPins(Map.of()), TIMEOUT));

        awaitThreeVoters(1);
        assertThat(fleet.write(1).value()).isEqualTo(2);
        fleet.await(groups(1).forceDestroy(1, TIMEOUT));
        fleet.stage.runFor(5_000);
        assertThat(fleet.stage.hosts().values())
                .flatMap(each -> each.groups().recorded())
                .noneMatch(replica -> replica.groupId() == 1);
    }

    @Test
    void restoredGroupThatMissedItsDestructionIsReportedUntilTheCallIsRepeated(@TempDir Path directory) {
        createGroupOneOn("h5");
        Path file = directory.resolve("export");
        groups(5).exportSnapshot(1, file);
        fleet.wipe(5);
        importOffline(4, file);
        fleet.await(groups(1).forceDestroy(1, TIMEOUT));
        fleet.start(4);
        fleet.until(() -> reports(ProblemKind.REGISTRY_BLOCKED, 1));

        fleet.await(groups(1).forceDestroy(1, TIMEOUT));

        fleet.until(() -> groups(4).recorded().isEmpty());
    }

    private void importOffline(int host, Path file) {
        fleet.crash(host);
        try (StoppedHost stopped = fleet.stage.stopped("h" + host)) {
            stopped.importSnapshot(alone(1, host), file);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offlineImportIsNotCreatedAgain(boolean started, @TempDir Path directory) {
        Path file = directory.resolve("export");
        Fleet source = new Fleet(IN_MEMORY).create(1, 1);
        source.write(1);
        source.host(1).exportSnapshot(1, file);
        enableWithGroupOneOn("h4");
        importOffline(5, file);
        fleet.stage.start("h5").groups().startAll(group -> started ? fleet.factory("h5", group) : null);
        fleet.stage.runFor(1_500);

        CompletableFuture<?> created = groups(1).create(1, TIMEOUT);
        fleet.stage.runFor(3_000);
        assertThat(state(1)).isEqualTo(GroupState.ACTIVE);
        groups(5).startAll(group -> fleet.factory("h5", group));
        fleet.await(created);
        fleet.until(() -> fleet.host(4).reads().hasActiveVoter(1));
        assertThat(fleet.count(4)).isEqualTo(1L);
    }

    @Test
    void importedReplicaRestartsWithTheConfigurationOfItsImport(@TempDir Path directory) {
        createGroupOneOn("h4");
        Path file = directory.resolve("export");
        groups(4).exportSnapshot(1, file);
        groups(5).importSnapshot(alone(2, 5), file, fleet.factory("h5", 2));
        fleet.await(fleet.host(5).ready(2, TIMEOUT));
        fleet.await(groups(5).stopReplica(2));

        groups(5).startReplica(alone(2, 5), fleet.factory("h5", 2));

        assertThat(fleet.await(fleet.host(5).read(2, "count", TIMEOUT))).isEqualTo(1L);
    }

    @Test
    void groupWithCommandsDoesNotYieldToAConflictingGroupAfterARestart(@TempDir Path directory) {
        Path file = directory.resolve("export");
        Fleet source = new Fleet(IN_MEMORY).create(1, 1);
        source.write(1);
        source.write(1);
        source.host(1).exportSnapshot(1, file);
        enableWithGroupOneOn("h3", "h4", "h5");
        importOffline(5, file);
        fleet.await(groups(1).create(1, TIMEOUT));
        fleet.write(1);
        fleet.crash(3);
        fleet.crash(4);

        for (int host = 5; host >= 3; host--) {
            fleet.start(host);
            fleet.stage.runFor(5_000);
        }

        assertThat(fleet.count(3)).isEqualTo(1L);
        assertThat(fleet.count(4)).isEqualTo(1L);
        assertThat(reports(ProblemKind.CONFLICTING_GROUP, 1)).isTrue();
    }

    @Test
    void restoredGroupWithAHighReplicaIdReturnsToItsFormerHosts(@TempDir Path directory) {
        createGroupOneOn("h3", "h4", "h5");
        fleet.count(5);
        Path file = directory.resolve("export");
        groups(5).exportSnapshot(1, file);
        for (int host = 3; host <= 5; host++) {
            fleet.await(groups(host).stopReplica(1));
        }
        IntStream.rangeClosed(3, 5).forEach(host -> fleet.await(groups(host).deleteReplica(1)));
        fleet.crash(1);
        try (StoppedHost stopped = fleet.stage.stopped("h1")) {
            stopped.importSnapshot(GroupConfig.founding(1, 1_000_000, Map.of(1_000_000L, "h1")), file);
        }
        fleet.start(1);
        fleet.stage.runFor(9_000);

        assertThat(IntStream.rangeClosed(3, 5))
                .allMatch(host -> fleet.host(host).reads().hasActiveVoter(1));
        assertThat(fleet.count(3)).isEqualTo(1L);
    }
}

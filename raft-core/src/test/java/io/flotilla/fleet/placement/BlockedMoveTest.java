package io.flotilla.fleet.placement;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves that cannot proceed. Groups 1 to 6 are managed, and start on h1 to h3. */
@Tag("slow")
class BlockedMoveTest {
    private static final int GROUPS = 6;
    private static final long UNMANAGED = 100;
    private static final PlacementConfig.Host HOST = new PlacementConfig.Host("", "", false);

    private final Fleet fleet = new Fleet(StateMachineKind.ON_DISK, (host, config) -> config.placement(true));
    /** The groups that the resolver of h5 declines. */
    private final Set<Long> declined = new TreeSet<>();

    BlockedMoveTest() {
        fleet.stage.configure((host, config) -> config.placement(true)
                .resolver(group -> host.equals("h5") && declined.contains(group)
                        ? null
                        : fleet.disk(host, group).factory()));
        fleet.start(5);
        LongStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        IntStream.rangeClosed(1, 5).forEach(host -> fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3")));
        fleet.await(fleet.host(1)
                .placement()
                .update(PlacementConfig.of(1, GROUPS, 3, Map.of("h1", HOST, "h2", HOST, "h3", HOST)), TIMEOUT));
        fleet.stage.runFor(5000);
    }

    @Test
    void hostThatCannotStoreSnapshotsDoesNotStopAnEvacuation() {
        compactAll();
        fleet.stage.snapshots("h5").setFull(true);

        update(config -> config.withHost("h4", HOST).withHost("h5", HOST).withHost("h3", HOST.withLeaving(true)));

        within(300, () -> groupsOn("h3").isEmpty());
    }

    @Test
    void leaderThatCannotTakeASnapshotIsReported() {
        compactAll();
        for (int host = 1; host <= 3; host++) {
            fleet.stage.snapshots("h" + host).damageAll();
            fleet.stage.snapshots("h" + host).setFull(true);
        }

        update(config -> config.withHost("h4", HOST));
        fleet.stage.runFor(60_000);

        assertThat(placementProblems()).as(this::describe).isNotEmpty();
    }

    @Test
    void leaderThatCannotTakeASnapshotIsReplaced() {
        compactAll();
        fleet.stage.snapshots("h1").damageAll();
        fleet.stage.snapshots("h1").setFull(true);
        update(config -> config.withHost("h4", HOST).withHost("h3", HOST.withLeaving(true)));

        within(120, () -> groupsOn("h3").isEmpty());
    }

    @Test
    void pendingJoinOfAnUnmanagedGroupDoesNotBarItsHost() {
        fleet.create(UNMANAGED, 2);
        declined.add(UNMANAGED);
        var unused = fleet.host(1).groups().setMember(UNMANAGED, "h5", MemberSpec.voter(""), TIMEOUT);
        fleet.stage.runFor(15_000);

        update(config -> config.withHost("h5", HOST));

        within(300, () -> !groupsOn("h5").isEmpty());
    }

    @Test
    void declinedGroupsDoNotStarveTheOthers() {
        declined.addAll(List.of(5L, 6L));

        update(config -> config.withHost("h5", HOST).withHost("h3", HOST.withLeaving(true)));

        within(600, () -> groupsOn("h3").equals(List.of(5L, 6L)));
    }

    @Test
    void joinThatWaitsForABusyThreadIsNotReportedAsDeclined() {
        fleet.stage.hang("h4", "recovery-0", "recovery-1"); // as during two long restores

        update(config -> config.withHost("h4", HOST));
        fleet.stage.runFor(15_000);

        assertThat(placementProblems()).noneMatch(line -> line.contains("declines"));
    }

    @Test
    void joinerThatLosesItsLeaderWithOnlyOldEntriesIsReported() {
        fleet.create(UNMANAGED, 3);
        for (int i = 0; i < 40; i++) {
            fleet.await(fleet.host(1).propose(UNMANAGED, new byte[100_000], TIMEOUT, Routing.FORWARD));
        }
        update(config -> config.withHost("h4", HOST));
        fleet.stage.setDelay("h4", "h1", 40);
        var unused = fleet.host(1).addMember(UNMANAGED, "h4", "", TIMEOUT);
        fleet.until(() -> fleet.host(4).info().groups().stream()
                .anyMatch(group -> group.groupId() == UNMANAGED && group.lastIndex() > 1));
        fleet.mute(1, 4);
        fleet.stage.runFor(5000);
        assertThat(fleet.host(4).info(UNMANAGED).role()).isEqualTo("follower");
        assertThat(fleet.host(4).info(UNMANAGED).membership().contains(4)).isFalse();

        assertThat(fleet.await(fleet.host(2).placement().observe(TIMEOUT)).groups())
                .filteredOn(group -> group.groupId() == UNMANAGED)
                .flatExtracting(ClusterView.Group::replicas)
                .filteredOn(replica -> !replica.problem().isEmpty())
                .extracting(ClusterView.Replica::hostId)
                .containsExactly("h4");
    }

    @Test
    void hostWithAFullLogStoreIsEvacuated() {
        fillLogStore("h3");

        update(config -> config.withHost("h4", HOST).withHost("h3", HOST.withLeaving(true)));

        within(120, () -> groupsOn("h3").isEmpty());
    }

    @Test
    void leavingHostThatIsKeptIsReported() {
        update(config -> config.withHost("h4", HOST));
        within(60, () -> groupsOn("h4").size() >= 4);
        fleet.stage.runFor(5000);
        fleet.await(fleet.host(1).groups().destroy(1, TIMEOUT));
        long stopped =
                groupsOn("h4").stream().filter(group -> group != 1).findFirst().orElseThrow();
        fleet.await(fleet.host(4).groups().stopReplica(stopped));

        update(config -> config.withHost("h4", HOST.withLeaving(true)));

        within(
                120,
                () -> !read().hosts().containsKey("h4") || !placementProblems().isEmpty());
    }

    @Test
    void leavingHostWithTheOnlyCopyOfAStoppedGroupIsKept() {
        update(config -> config.withHost("h4", HOST));
        fleet.host(4)
                .startReplica(
                        GroupConfig.founding(UNMANAGED, 1, Map.of(1L, "h4")),
                        fleet.disk("h4", UNMANAGED).factory());
        fleet.await(fleet.host(4).propose(UNMANAGED, COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.await(fleet.host(4).groups().stopReplica(UNMANAGED));

        update(config -> config.withHost("h4", HOST.withLeaving(true)));
        fleet.stage.runFor(30_000);

        assertThat(read().hosts()).containsKey("h4");
    }

    @Test
    void deletedReplicaIsReplaced() {
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.await(fleet.host(3).groups().deleteReplica(1));

        within(60, () -> fleet.host(3).reads().hasActiveVoter(1));
    }

    @Test
    void recordedReplicaWhoseStartIsRejectedIsInHealth() {
        fleet.crash(3);
        NodeHost host = fleet.stage.start("h3");
        StateMachineFactory wrongKind = new HostCounter(StateMachineKind.IN_MEMORY, 0).factory();

        assertThat(host.groups()
                        .startAll(group ->
                                group == 1 ? wrongKind : fleet.disk("h3", group).factory()))
                .containsOnlyKeys(1L);
        fleet.stage.runFor(5000);

        assertThat(host.health()).matches(found -> Problems.names(found, ProblemKind.START_FAILED, 1));
    }

    @Test
    void leaderWithAFullDiskDoesNotGetHealthyHostsPaused() {
        update(config -> config.withPins(Map.of(5L, List.of("h3"), 6L, List.of("h3"))));
        within(60, () -> groupsOn("h1").equals(List.of(1L, 2L, 3L, 4L)));
        fleet.stage.runFor(5000);
        fillLogStore("h3");

        update(config -> config.withPins(Map.of()).withHost("h4", HOST).withHost("h3", HOST.withLeaving(true)));

        within(600, () -> List.of(5L, 6L).containsAll(groupsOn("h3")));
    }

    private void fillLogStore(String hostId) {
        fleet.stage.disk(hostId).setFull(true);
        for (long group = 1; group <= GROUPS; group++) {
            var unused = fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        }
        fleet.stage.runFor(15_000);
    }

    private void compactAll() {
        for (long group = 1; group <= GROUPS; group++) {
            long id = group;
            for (int i = 0; i < 3; i++) {
                fleet.await(fleet.host(1).propose(id, COMMAND, TIMEOUT, Routing.FORWARD));
            }
            for (int number = 1; number <= 3; number++) {
                NodeHost host = fleet.host(number);
                fleet.await(host.read(id, "count", TIMEOUT));
                fleet.await(host.snapshot(id, TIMEOUT));
                fleet.until(() -> host.info(id).firstIndex() > 2);
            }
        }
    }

    private PlacementConfig read() {
        return requireNonNull(fleet.await(fleet.host(1).placement().read(TIMEOUT)));
    }

    private void update(UnaryOperator<PlacementConfig> change) {
        fleet.await(fleet.host(1).placement().update(change.apply(read()), TIMEOUT));
    }

    /** The managed groups that have a member on that host. */
    private List<Long> groupsOn(String hostId) {
        return fleet.await(fleet.host(1).placement().observe(TIMEOUT)).groups().stream()
                .filter(group -> group.groupId() <= GROUPS
                        && group.replicas().stream()
                                .anyMatch(replica -> replica.hostId().equals(hostId)))
                .map(ClusterView.Group::groupId)
                .toList();
    }

    private List<String> placementProblems() {
        return fleet.stage.hosts().values().stream()
                .flatMap(host -> host.health().problemValues().stream())
                .filter(problem ->
                        problem.kind() == ProblemKind.MOVE_BLOCKED || problem.kind() == ProblemKind.HOST_AVOIDED)
                .map(Problem::text)
                .toList();
    }

    private void within(int seconds, BooleanSupplier condition) {
        for (int second = 0; !condition.getAsBoolean(); second++) {
            assertThat(second).as(this::describe).isLessThan(seconds);
            fleet.stage.runFor(1000);
        }
    }

    private String describe() {
        Map<String, String> lines = new TreeMap<>();
        fleet.stage.hosts().forEach((id, host) -> lines.put(id, groupsOn(id) + " " + host.health() + "\n"));
        return lines.toString();
    }
}

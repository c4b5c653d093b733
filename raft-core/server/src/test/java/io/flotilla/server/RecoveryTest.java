package io.flotilla.server;

import static io.flotilla.server.ServerStartTest.awaitProblem;
import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.RecordedReplica;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.host.offline.PeerProbe;
import io.flotilla.internal.RunningPeer;
import io.flotilla.server.RecoveryPlan.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recoveries of three real servers that go wrong. */
@Tag("long")
class RecoveryTest {
    private static final List<String> ALL = List.of("a", "b", "c");
    private static final List<String> MAJORITY = List.of("a", "b");

    private final Path root;
    private final TestCluster cluster;

    RecoveryTest(@TempDir Path root) {
        this.root = root;
        this.cluster = new TestCluster(root, "orders", "a", "b", "c");
    }

    @BeforeEach
    void start() {
        cluster.startReady("a", "b", "c").write(1);
        cluster.awaitReplicated();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void needlessRecoveryStopsTheMajorityUntilAPlanWithAHigherGeneration() {
        cluster.stop("c");
        long count = cluster.write(1);
        assertThatThrownBy(() -> cluster.recover(List.of("c")))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("[a, b] lost, but they are running with their data");
        assertThat(cluster.server("a").warnings()).as("after the dial").isEmpty();

        RecoveryPlan needless = StoppedServer.recover(cluster.settings("c").build(), cluster.inspect(List.of("c")));
        cluster.stopAtOnce(MAJORITY); // as if c could not reach them at its first start
        cluster.start("c");
        MAJORITY.forEach(id -> awaitProblem(cluster.start(id), ProblemKind.OUTDATED_DATA));
        assertServesNothing("a");
        cluster.stopAtOnce(ALL);
        MAJORITY.forEach(cluster::start);
        assertServesNothing("b");
        cluster.stopAtOnce(MAJORITY);

        assertThat(cluster.inspect(MAJORITY))
                .extracting(Inspection::laterCluster)
                .containsOnly(needless.cluster());
        RecoveryPlan back = cluster.recover(MAJORITY);
        assertThat(ClusterId.parse(back.cluster()).generation()).isEqualTo(2);
        assertThat(back.groups()).extracting(RecoveryPlan.Group::step).containsOnly(Step.KEEP);
        cluster.startReady("a", "b");
        assertThat(cluster.count(1)).isEqualTo(count);
        awaitProblem(cluster.start("c"), ProblemKind.OUTDATED_DATA);
        awaitProblem(cluster.server("c"), back.cluster());
        cluster.awaitStatus(status -> status.has(ProblemKind.DOWN_WITH_UNKNOWN_DATA, "c")
                && status.servers().stream().anyMatch(each -> each.report().has(ProblemKind.MEMBER_SILENT, "c")));
    }

    @Test
    @Tag("release")
    void returningServersLearnOfTheRecoveryFromTheirOwnDialsBeforeAReplicaStarts() {
        cluster.stopAtOnce(ALL);
        List<Inspection> files = cluster.inspect(List.of("c"));
        cluster.recover(List.of("c"));
        cluster.startReady("c");

        // At new addresses, which c cannot dial.
        for (String id : MAJORITY) {
            String moved = cluster.address(id + "-moved");
            cluster.start(cluster.settings(id)
                    .listenAddress(moved)
                    .advertisedAddress(moved)
                    .build());
        }

        for (String id : MAJORITY) {
            awaitProblem(cluster.server(id), ProblemKind.OUTDATED_DATA);
            assertThat(cluster.server(id).host().groups().recorded())
                    .filteredOn(replica -> replica.groupId() <= GROUPS)
                    .hasSize(GROUPS)
                    .noneMatch(RecordedReplica::started);
        }
        cluster.stopAtOnce(ALL);
        assertThatThrownBy(() -> StoppedServer.recover(cluster.settings("c").build(), files))
                .hasMessageContaining("has already started under plan");
    }

    @Test
    void operatorChoosesBetweenTwoHistoriesWithWrites() {
        cluster.stopAtOnce(ALL);
        for (String id : MAJORITY) {
            cluster.recover(List.of(id));
            cluster.startReady(id);
            for (long group : id.equals("a") ? List.of(1L, 1L, 2L) : List.of(1L, 3L)) {
                cluster.server(id)
                        .host()
                        .propose(group, new byte[1], TIMEOUT, Routing.FORWARD)
                        .join();
            }
            cluster.stop(id);
        }
        cluster.startReady("a", "b");
        try (ClusterClient client = cluster.connect(List.of("b"))) {
            await().atMost(TIMEOUT)
                    .until(
                            () -> ClusterAdmin.of(client).status(TIMEOUT),
                            status -> status.has(ProblemKind.DOWN_WITH_FOREIGN_DATA, "a"));
        }
        cluster.stopAtOnce(MAJORITY);
        List<Inspection> files = cluster.inspect(MAJORITY);
        ServerSettings settings = cluster.settings("a").build();

        RecoveryPlan open = StoppedServer.planRecovery(settings, files);
        assertThat(open.groups())
                .filteredOn(group -> group.step() == Step.UNDECIDED)
                .extracting(RecoveryPlan.Group::id)
                .containsExactly(1L);
        assertThatThrownBy(() -> StoppedServer.recover(settings, files)).hasMessageContaining("--keep SERVER");
        assertThatThrownBy(() -> StoppedServer.recover(
                        settings, files, new RecoveryOptions(List.of("a"), open.cluster(), false)))
                .hasMessageContaining("not " + open.cluster());
        assertThat(cluster.inspect(MAJORITY)).isEqualTo(files);

        cluster.recover(MAJORITY, "a");
        MAJORITY.forEach(cluster::start);
        assertThat(List.of(cluster.count(1), cluster.count(2), cluster.count(3)))
                .containsExactly(3L, 1L, 1L);
    }

    @Test
    void copyThatFailedToOpenIsNotUsedUntilItHasOpened() {
        cluster.damage("a", 1);
        cluster.stopAtOnce(ALL);
        awaitProblem(cluster.start("a"), "cannot create or open its state machine");
        cluster.stop("a");

        RecoveryPlan.Group failed = planOfMajority().groups().get(0);
        assertThat(List.of(failed.step(), failed.server())).containsExactly(Step.REPAIR, "b");

        cluster.unopenable.clear();
        cluster.startReady("a", "b").stopAtOnce(MAJORITY);
        assertThat(planOfMajority().groups().get(0).step()).isEqualTo(Step.KEEP);
    }

    @Test
    void adviceKeepsTheLastCopyOfAGroupThatARecoveryHasForgotten() {
        cluster.stop("c");
        cluster.server("a").host().groups().create(9, TIMEOUT).join();
        cluster.write(9);
        cluster.stopAtOnce(MAJORITY);
        cluster.recover(List.of("c"));
        cluster.startReady("c");
        MAJORITY.forEach(id -> awaitProblem(cluster.start(id), ProblemKind.OUTDATED_DATA));
        cluster.awaitStatus(status -> status.has(ProblemKind.DOWN_WITH_UNKNOWN_DATA));

        new ObedientOperator(cluster, new AcknowledgedCounts()).resolve(MAJORITY, "c", Map.of());

        ALL.forEach(id -> cluster.server(id).ready(TIMEOUT).join());
        assertThat(cluster.count(9)).isEqualTo(1);
    }

    @Test
    void planSaysThatTheLastCopyOfADestroyedGroupIsDeleted() {
        cluster.stop("c");
        cluster.server("a").host().groups().forceDestroy(1, TIMEOUT).join();
        cluster.stopAtOnce(MAJORITY);

        RecoveryPlan plan = StoppedServer.planRecovery(cluster.settings("c").build(), cluster.inspect(ALL));

        assertThat(plan.groups())
                .filteredOn(group -> group.note().contains("all its copies are deleted"))
                .extracting(RecoveryPlan.Group::id)
                .containsExactly(1L);
        assertThat(plan.withoutCopy()).isEmpty();
        assertThat(plan.destroyed()).containsExactly(1L);
    }

    @Test
    @Tag("release")
    void survivorThatWasStartedTooEarlyStillTakesThePlan() throws IOException {
        cluster.stopAtOnce(ALL);
        Files.move(cluster.directory("c"), root.resolve("aside"));
        cluster.start("c");
        try (StoppedHost host = StoppedServer.open(cluster.settings("a").build())) {
            host.discard(2);
            assertThat(new PeerProbe(host.parts().host()).run(List.of("b", "c")::contains, TIMEOUT))
                    .containsExactly(new RunningPeer("c", true, null, false));
        }
        try (StoppedHost host = StoppedServer.open(cluster.settings("b").build())) {
            host.discard(2);
        }
        List<Inspection> files = cluster.inspect(MAJORITY);
        RecoveryOptions dialling = new RecoveryOptions(List.of(), "", true);
        RecoveryPlan plan = StoppedServer.recover(cluster.settings("a").build(), files, dialling);
        assertThat(plan.withoutCopy()).containsExactly(new Inspection.Contents(2, ""));

        cluster.start("a");
        awaitProblem(cluster.start("b"), ProblemKind.OUTDATED_DATA);
        cluster.stop("b");
        assertThat(StoppedServer.recover(cluster.settings("b").build(), files, dialling))
                .isEqualTo(plan);
        cluster.start("b");

        assertThat(cluster.count(1)).isEqualTo(1);
    }

    @Test
    void clusterReturnsToVolumeSnapshotsThatDisableMostServers() throws IOException {
        for (String id : ALL) {
            cluster.stop(id);
            cluster.copyDirectory(id, root.resolve("snapshot-" + id));
            cluster.startReady(id).write(1);
            cluster.awaitReplicated();
        }
        cluster.stopAtOnce(ALL);
        for (String id : ALL) {
            cluster.wipe(id);
            Files.move(root.resolve("snapshot-" + id), cluster.directory(id));
        }
        ALL.forEach(cluster::start);
        MAJORITY.forEach(id -> awaitProblem(cluster.server(id), ProblemKind.ROLLED_BACK));
        cluster.stopAtOnce(ALL);
        assertThat(cluster.inspect(MAJORITY)).allMatch(Inspection::disabled);

        cluster.recover(ALL);
        cluster.startReady("a", "b", "c");

        assertThat(cluster.count(1)).as("the count in the last snapshot").isEqualTo(3);
        assertThat(ALL).allMatch(id -> cluster.server(id).health().live());
    }

    private RecoveryPlan planOfMajority() {
        return StoppedServer.planRecovery(cluster.settings("a").build(), cluster.inspect(MAJORITY));
    }

    private void assertServesNothing(String id) {
        ClusterServer server = cluster.server(id);
        assertThat(server.health().ready()).isFalse();
        assertThat(server.health().problemValues()).singleElement().returns(ProblemKind.OUTDATED_DATA, Problem::kind);
        assertThatThrownBy(() -> server.host()
                        .propose(1, new byte[1], TIMEOUT, Routing.FORWARD)
                        .join())
                .hasMessageContaining("from before the recovery");
        assertThatThrownBy(() -> server.host().staleRead(1, new byte[0])).isInstanceOf(FlotillaException.class);
    }
}

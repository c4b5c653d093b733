package io.flotilla.server;

import static io.flotilla.server.ServerStartTest.awaitProblem;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A new generation begins only where the old one has stopped. Each test begins with three stopped servers. */
@Tag("long")
class RecoveryBesideAClusterTest {
    private static final List<String> ALL = List.of("a", "b", "c");
    private static final List<String> MAJORITY = List.of("a", "b");
    private static final String COPY = "seems to run on a copy";

    private final Path root;
    private final TestCluster cluster;

    RecoveryBesideAClusterTest(@TempDir Path root) {
        this.root = root;
        this.cluster = new TestCluster(root, "orders", "a", "b", "c");
    }

    @BeforeEach
    void start() {
        cluster.startReady("a", "b", "c").write(1);
        cluster.awaitReplicated();
        cluster.stopAtOnce(ALL);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void copiesNeitherTakeAPlanNorStartUnderOneWhileTheOriginalsRun() throws IOException {
        try (TestCluster drill = cluster.copy(root.resolve("drill"), ALL)) {
            cluster.startReady("a", "b", "c");

            assertThatThrownBy(() -> drill.recover(ALL)).hasMessageContaining("the survivors [b, c] are running");
            StoppedServer.recover(drill.settings("a").build(), drill.inspect(ALL));
            try (ServerSocket hanging = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                Map<String, String> members =
                        Map.of("a", drill.address("a"), "b", "127.0.0.1:" + hanging.getLocalPort());
                assertThatThrownBy(() -> drill.start(
                                drill.settings("a").initialMembers(members).build()))
                        .isInstanceOf(FlotillaException.BadDirectory.class)
                        .hasMessageContaining("the servers [b, c] are running");
            }

            assertAllServe();
        }
    }

    @Test
    void pausedServerCountsAsRunning() throws IOException {
        String address = cluster.address("a");
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        try (ServerSocket paused = new ServerSocket(port, 8, InetAddress.getLoopbackAddress())) {
            String problem = paused.getLocalPort() + "] accept connections without answering";
            assertThatThrownBy(() -> cluster.recover(List.of("c"))).hasMessageContaining(problem);
            StoppedServer.recover(cluster.settings("c").build(), cluster.inspect(List.of("c")));
            assertThatThrownBy(() -> cluster.start("c")).hasMessageContaining(problem);
        }

        cluster.startReady("c");

        assertThat(cluster.count(1)).isEqualTo(1);
    }

    @Test
    void planIsWithdrawnWhenTheMajorityReturnsBeforeTheFirstStart() {
        ServerSettings settings = cluster.settings("c").build();
        ServerRecord before = ServerRecord.read(settings);
        cluster.recover(List.of("c"));
        List<Inspection> files = cluster.inspect(List.of("c"));
        RecoveryPlan replacement = cluster.recover(List.of("c"));
        cluster.startReady("a", "b");

        assertThatThrownBy(() -> StoppedServer.recover(settings, files, new RecoveryOptions(List.of(), "", true)))
                .hasMessageContaining("--withdraw");
        assertThatThrownBy(() -> cluster.start("c")).hasMessageContaining("[a, b] are running");
        assertThat(StoppedServer.withdrawRecovery(settings)).contains(replacement.cluster());

        assertThat(ServerRecord.read(settings)).isEqualTo(before);
        assertThat(StoppedServer.withdrawRecovery(settings)).isEmpty();
        cluster.startReady("c");
        assertAllServe();
    }

    @Test
    void survivorsStartOneByOneBesideAServerThatServesNothing() {
        cluster.recover(MAJORITY);
        cluster.start("a");
        awaitProblem(cluster.start("c"), ProblemKind.OUTDATED_DATA);

        cluster.startReady("b");

        assertThat(cluster.count(1)).isEqualTo(1);
        cluster.stop("b");
        assertThat(StoppedServer.withdrawRecovery(cluster.settings("b").build()))
                .isEmpty();
    }

    @Test
    void anotherClusterAtAKnownAddressIsNoObstacle() {
        try (TestCluster other = new TestCluster(root.resolve("other"), "orders")) {
            other.start(other.settings("a").listenAddress(cluster.address("a")).build())
                    .ready(TIMEOUT)
                    .join();

            cluster.recover(List.of("c"));
            cluster.startReady("c");

            assertThat(other.server("a").health().ready()).isTrue();
        }
    }

    @Test
    void originalsRefuseADrillWhoseRouteOpensLater() {
        try (TestCluster drill = cluster.copy(root.resolve("drill"), ALL)) {
            drill.recover(ALL);
            drill.startReady("a", "b", "c").write(1);
            drill.awaitReplicated();
            drill.stopAtOnce(ALL);
            drill.startWithRouteTo(cluster, "c");

            // The original c is down, so only the position that the copy has seen tells.
            cluster.startReady("a", "b");
            MAJORITY.forEach(id -> cluster.awaitWarning(id, COPY));

            cluster.startReady("c");
            assertAllServe();
        }
    }

    @Test
    void originalsRefuseAStagingCopyThatWasNeverRecovered() {
        try (TestCluster staging = cluster.copy(root.resolve("staging"), ALL)) {
            staging.startReady("a", "b", "c").write(1);
            staging.awaitReplicated();
            staging.stopAtOnce(ALL);
            cluster.startReady("a", "b", "c").awaitSettled();

            staging.startWithRouteTo(cluster, "c");

            await().during(Duration.ofSeconds(10))
                    .atMost(TIMEOUT)
                    .untilAsserted(() ->
                            ALL.forEach(id -> assertThat(cluster.server(id).health())
                                    .as(id)
                                    .matches(health -> health.live()
                                            && !health.has(ProblemKind.REPLICA_FAILED)
                                            && !health.has(ProblemKind.CONFLICTING_GROUP))));
            assertAllServe();
        }
    }

    @Test
    void originalsRefuseTheRecoveredCopyOfAConnectedServer() {
        try (TestCluster drill = cluster.copy(root.resolve("drill"), List.of("c"))) {
            drill.recover(List.of("c"));
            drill.startReady("c").stop("c");
            cluster.startReady("a", "b", "c").awaitSettled();

            drill.start("c");

            MAJORITY.forEach(id -> cluster.awaitWarning(id, COPY));
            assertAllServe();
        }
    }

    @Test
    void survivorsThatReturnToSnapshotsFromBeforeThePlanStop() throws IOException {
        try (TestCluster snapshots = cluster.copy(root.resolve("snapshots"), MAJORITY)) {
            cluster.recover(ALL);
            cluster.startReady("a", "b", "c").write(1);
            cluster.awaitReplicated();
            for (String id : MAJORITY) {
                cluster.wipe(id);
                Files.move(snapshots.directory(id), cluster.directory(id));
            }

            MAJORITY.forEach(id -> awaitProblem(cluster.start(id), ProblemKind.OUTDATED_DATA));
        }
    }

    private void assertAllServe() {
        assertThat(cluster.write(1)).isEqualTo(2);
        for (String id : ALL) {
            cluster.server(id).ready(TIMEOUT).join();
            assertThat(cluster.server(id).clusterId())
                    .hasValueSatisfying(found -> assertThat(found.generation()).isZero());
        }
    }
}

package io.flotilla.server;

import static io.flotilla.server.ServerStartTest.awaitProblem;
import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaResolver;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.server.ServerSettings.BootstrapMode;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.agrona.IoUtil;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cluster ids, first starts and restores on real servers. */
@Tag("slow")
class ClusterIdentityTest {
    private final Path root;

    ClusterIdentityTest(@TempDir Path root) {
        this.root = root;
    }

    @Test
    void clientKeepsTheIdThatItLearnsOnAnOpenConnection() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a")) {
            cluster.bootstrap = BootstrapMode.MANUAL;
            cluster.start("a");
            assertThat(cluster.admin().status(TIMEOUT).clusterId()).isEmpty();
            assertThat(cluster.admin().init(TIMEOUT)).isTrue();
            ClusterId first = cluster.client().clusterId().orElseThrow();
            assertThat(cluster.awaitSettled().clusterId()).isEqualTo(first.toString());

            cluster.wipe("a");
            StoppedServer.bootstrap(cluster.settings("a").build());
            ClusterId second = cluster.startReady("a").server("a").clusterId().orElseThrow();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThatThrownBy(() -> cluster.client()
                                    .propose(1, new byte[1], Duration.ofSeconds(1), Routing.FORWARD)
                                    .join())
                            .hasMessageContaining("belongs to cluster " + second + ", but this client to " + first));
            assertThat(cluster.server("a")
                            .host()
                            .propose(1, new byte[1], TIMEOUT, Routing.FORWARD)
                            .join()
                            .value())
                    .isEqualTo(1);
        }
    }

    @Test
    void manualClusterRequiresItsLowestVersion() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b")) {
            cluster.adjust = builder -> builder.host(config -> config.applicationVersion(3));
            cluster.start("a");
            cluster.bootstrap = BootstrapMode.MANUAL;
            cluster.adjust = builder -> builder.host(config -> config.applicationVersion(2));
            cluster.start("b");
            awaitProblem(cluster.server("a"), ProblemKind.AWAITING_INIT);
            cluster.admin().init(TIMEOUT);
            ClusterStatus status = cluster.awaitSettled();
            assertThat(status.requiredVersion()).isEqualTo(2);
            assertThat(status.warnings())
                    .anyMatch(line -> line.startsWith("a, b: replicas is 3, but the cluster has only 2"))
                    .contains("bootstrap is auto on a, but manual on b; give all servers the same");
        }
    }

    @Test
    void automaticClusterWarnsOfVersionZeroAndNeedsItsLog() {
        try (TestCluster cluster = new TestCluster(root, "orders")) {
            cluster.adjust = builder -> builder.host(config -> config.applicationVersion(2));
            assertThat(cluster.startReady("a").awaitSettled().warnings())
                    .singleElement()
                    .asString()
                    .contains("require-version 2");
            var remote = new ClusterStatus.Server(
                    "a", "a.example:7001", "", true, false, 0, 0, 0, "", ClusterStatus.Report.NONE);
            Hello hello = Json.decode(
                    cluster.server("a")
                            .host()
                            .calls()
                            .call("a", Hello.SERVICE, new byte[0], TIMEOUT)
                            .join(),
                    Hello.class);
            assertThat(StatusWarnings.of(new TreeMap<>(Map.of("a", hello)), List.of(remote), 0))
                    .singleElement()
                    .asString()
                    .contains("set bootstrap = manual");
            cluster.stop("a");
            IoUtil.delete(cluster.directory("a").resolve("log").toFile(), false);
            assertRefused(cluster, cluster.settings("a"), "but not its log");
        }
    }

    @Test
    void restoreStartsOnlyAsItWasMadeAndAsksTheResolver() {
        Path backup = root.resolve("backup");
        try (TestCluster old = new TestCluster(root, "old")) {
            old.startReady("a").write(1);
            old.server("a").host().groups().destroy(GROUPS, TIMEOUT).join();
            old.admin().backup(backup, TIMEOUT, line -> {});
        }
        try (TestCluster next = new TestCluster(root, "new", "a")) {
            next.bootstrap = BootstrapMode.MANUAL;
            StoppedServer.restore(next.settings("a").build(), backup, line -> {});
            assertRefused(
                    next,
                    next.settings("a").initialMembers(Map.of("a", next.address("a"), "b", next.address("b"))),
                    "initial.members [a], but the server has [a, b]");
            assertRefused(
                    next, next.settings("a").stateDirectory(root.resolve("other")), "restored for state.directory");
            ReplicaResolver resolver = new ReplicaResolver() {
                @Override
                public @Nullable StateMachineFactory factory(long group) {
                    return group < GROUPS ? next.factory("a") : null;
                }

                @Override
                public GroupConfig settings(GroupConfig defaults) {
                    return defaults.groupId() == 2 ? defaults.withElectionTimeoutMs(100) : defaults;
                }
            };
            try (ClusterServer server =
                    ClusterServer.builder(next.settings("a").build(), resolver).start()) {
                // The host refuses that timeout, which shows that the replica has got it.
                awaitProblem(server, "electionTimeoutMs (100)");
                await().atMost(TIMEOUT).ignoreExceptions().until(() -> next.count(1) == 1);
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .until(() ->
                                ServiceState.read(server.host(), TIMEOUT).join().complete());
                assertThat(server.host().groups().state(GROUPS, TIMEOUT).join()).isEqualTo(GroupState.DESTROYED);
            }
        }
    }

    @Test
    void conflictingGroupsFailTheCheckAndTheBackup() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b")) {
            cluster.startReady("a", "b").write(1);
            Path export = root.resolve("export");
            cluster.server("a").host().exportSnapshot(1, export);
            cluster.stopAtOnce(List.of("a", "b"));
            for (String id : List.of("a", "b")) {
                try (StoppedHost host = StoppedServer.open(cluster.settings(id).build())) {
                    host.discard(1);
                    host.importSnapshot(GroupConfig.founding(1, 9, Map.of(9L, id)), export);
                }
                cluster.start(id);
            }
            String conflict = "2 conflicting groups with the id 1, on the servers [[a], [b]]";
            assertThatThrownBy(() -> cluster.admin().backup(root.resolve("backup"), TIMEOUT, line -> {}))
                    .hasMessageContaining(conflict);
            assertThatThrownBy(() -> cluster.admin().check(1, TIMEOUT)).hasMessageContaining(conflict);
        }
    }

    @Test
    void lostSystemGroupNeedsARestoreAndALostPlainGroupCanBeGivenUp() {
        try (TestCluster cluster = new TestCluster(root, "orders")) {
            cluster.startReady("a").stop("a");
            try (StoppedHost host = StoppedServer.open(cluster.settings("a").build())) {
                host.discard(ClusterServer.SERVER_GROUP);
                host.discard(2);
            }
            cluster.start("a");
            cluster.awaitStatus(status -> status.problemsOf(ProblemKind.DATA_LOST).stream()
                    .map(Problem::group)
                    .toList()
                    .containsAll(List.of(ReservedGroups.SERVERS, 2L)));
            assertThatThrownBy(() -> cluster.admin().abandon(1, true, TIMEOUT))
                    .hasMessageContaining("may still have a replica");
            assertThatThrownBy(() -> cluster.admin().abandon(ClusterServer.SERVER_GROUP, true, TIMEOUT))
                    .hasMessageContaining("not a plain group");
            assertThat(cluster.admin().abandon(2, false, TIMEOUT)).isPresent();
            assertThat(cluster.admin().groups(TIMEOUT)).hasSize(GROUPS);
            assertThat(cluster.admin().abandon(2, true, TIMEOUT)).isEmpty();
            assertThat(cluster.admin().groups(TIMEOUT)).hasSize(GROUPS - 1);
        }
    }

    private static void assertRefused(TestCluster cluster, ServerSettings.Builder settings, String message) {
        assertThatThrownBy(() -> cluster.start(settings.build()))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining(message);
    }
}

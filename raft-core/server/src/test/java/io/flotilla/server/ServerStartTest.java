package io.flotilla.server;

import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.placement.PlacementConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One start call bootstraps, joins, restarts and recovers. */
class ServerStartTest {
    private final Path root;

    ServerStartTest(@TempDir Path root) {
        this.root = root;
    }

    @Test
    void serverRunsAloneAndKeepsItsData() {
        try (TestCluster alone = new TestCluster(root, "alone")) {
            alone.startReady("a");
            assertThat(alone.write(GROUPS)).isEqualTo(1);
            alone.stop("a");
            alone.startReady("a");

            assertThat(alone.write(GROUPS)).isEqualTo(2);
            assertThat(alone.awaitSettled().groups()).isEqualTo(GROUPS);
            assertThatThrownBy(() -> alone.write(ClusterServer.SERVER_GROUP))
                    .hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
            ClusterServer joiner = alone.start(
                    alone.settings("b").seeds(Map.of("a", alone.address("a"))).build());
            awaitProblem(joiner, "server a runs alone and accepts no joins");
            alone.stop("a");
            assertThatThrownBy(() -> alone.start(alone.settings("a").id("c").build()))
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining("belongs to server a of deployment alone, not to c");
        }
    }

    @Test
    @Tag("long")
    void clusterBootstrapsGrowsAndRecoversALostDisk() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b", "c")) {
            cluster.start("d");
            cluster.start("b");
            awaitProblem(cluster.start("a"), "[c]");
            cluster.startReady("c");
            cluster.write(1);
            cluster.server("d").ready(TIMEOUT).join();
            assertThat(cluster.awaitSettled().servers())
                    .extracting(ClusterStatus.Server::replicas)
                    .containsOnly(3);

            cluster.wipe("a");
            cluster.stop("d");
            cluster.start("a");
            cluster.startReady("d");
            cluster.server("a").ready(TIMEOUT).join();

            assertThat(cluster.awaitSettled().groups()).isEqualTo(GROUPS);
            assertThat(cluster.write(1)).isEqualTo(2);
        }
    }

    @Test
    @Tag("long")
    void soleInitialMemberBootstrapsOnlyOnRequest() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a")) {
            awaitProblem(cluster.start("a"), ProblemKind.AWAITING_INIT);
            assertThatThrownBy(
                            () -> StoppedServer.bootstrap(cluster.settings("a").build()))
                    .isInstanceOf(FlotillaException.BadDirectory.class);
            cluster.stop("a");
            StoppedServer.bootstrap(cluster.settings("a").build());
            cluster.startReady("a").write(1);
            cluster.startReady("b", "c");
            cluster.awaitStatus(status -> status.replicas() == 3);
            cluster.awaitSettled();

            cluster.wipe("a");
            cluster.startReady("a");

            assertThat(cluster.write(1)).isEqualTo(2);
        }
    }

    @Test
    @Tag("long")
    void bareHostsWithTheRegistryAreAdoptedOneByOne() {
        List<String> ids = List.of("a", "b", "c");
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b", "c")) {
            Map<String, NodeHost> bare = new TreeMap<>();
            Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
            for (String id : ids) {
                bare.put(id, openBare(cluster, id));
                bare.get(id).placement().bootstrap(ids);
                hosts.put(id, new PlacementConfig.Host(cluster.address(id), "", false));
            }
            NodeHost first = bare.values().iterator().next();
            first.placement()
                    .update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT)
                    .join();
            first.groups().create(77, TIMEOUT).join();
            first.propose(77, new byte[1], TIMEOUT, Routing.FORWARD).join();

            bare.forEach((id, host) -> {
                await().atMost(TIMEOUT).until(() -> host.placement().cached() != null);
                assertThat(host.groups().list(TIMEOUT).join()).containsOnlyKeys(77L);
                host.close();
                cluster.startReady(id);
            });

            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> ServiceState.read(cluster.server("a").host(), TIMEOUT)
                            .join()
                            .complete());
            assertThat(cluster.awaitSettled().groups()).isEqualTo(1);
            assertThat(cluster.write(77)).isEqualTo(2);
        }
    }

    @Test
    void directoryOfAHostWithoutTheRegistryIsRefused() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b")) {
            openBare(cluster, "a").close();

            assertThatThrownBy(() -> cluster.start("a"))
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining("PlacementConfig.withRegistry");
            openBare(cluster, "a").close();
        }
    }

    private static NodeHost openBare(TestCluster cluster, String id) {
        return NodeHost.open(cluster.settings(id)
                .build()
                .hostConfig()
                .resolver(group -> cluster.factory(id))
                .placement(true)
                .build());
    }

    @Test
    @Tag("slow")
    void restartedInitialMemberIsReadyOnlyOnceItsExtensionsAreInitialized() {
        AtomicBoolean waits = new AtomicBoolean(true);
        try (TestCluster alone = new TestCluster(root, "alone")) {
            alone.adjust = builder -> builder.extension(new ServerExtension() {
                @Override
                public void initialize(Duration timeout) {
                    if (waits.get()) {
                        throw new FlotillaException.Busy("no tables yet");
                    }
                }
            });
            awaitProblem(alone.start("a"), "no tables yet");
            alone.stop("a");
            awaitProblem(alone.start("a"), "no tables yet");
            waits.set(false);
            alone.server("a").ready(TIMEOUT).join();

            alone.stop("a");
            waits.set(true);
            alone.startReady("a");
        }
    }

    @Test
    @Tag("slow")
    void tinyLogBudgetIsAWarning() {
        try (TestCluster alone = new TestCluster(root, "alone")) {
            assertThat(alone.start(alone.settings("a").logBudgetBytes(1).build())
                            .warnings())
                    .anyMatch(line -> line.startsWith("log.budget.bytes is 1, less than 16MiB"));
            for (long bytes : new long[] {0, 16 << 20}) {
                alone.stop("a");
                assertThat(alone.start(alone.settings("a").logBudgetBytes(bytes).build())
                                .warnings())
                        .noneMatch(line -> line.contains("log.budget.bytes"));
            }
        }
    }

    static void awaitProblem(ClusterServer server, ProblemKind kind) {
        await().atMost(TIMEOUT).until(server::health, health -> health.has(kind));
        assertThat(server.health().ready()).isFalse();
    }

    /** Waits for a problem that quotes this, such as the message of an exception. */
    static void awaitProblem(ClusterServer server, String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(server.health().problems()).anyMatch(line -> line.contains(text)));
        assertThat(server.health().ready()).isFalse();
    }
}

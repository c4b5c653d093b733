package io.flotilla.integration.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.ProblemKind;
import io.flotilla.integration.shared.RealHosts.Rows;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.SharedRocksDb;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.RecoveryPlan;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator's work on servers whose groups share a store. */
@Tag("long")
@Tag("release")
class SharedServerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int GROUPS = 3;

    private final Path root;

    SharedServerTest(@TempDir Path root) {
        this.root = root;
    }

    private final class Servers implements AutoCloseable {
        final Map<String, ClusterServer> servers = new TreeMap<>();
        private final Map<String, Runnable> closers = new TreeMap<>();
        private final Map<String, String> members = new TreeMap<>();
        private final String name;

        Servers(String name, String... ids) {
            this.name = name;
            members.putAll(RealHosts.addressesOf(List.of(ids)));
        }

        ServerSettings settings(String id) {
            return ServerSettings.builder(root.resolve(name + "-" + id))
                    .deployment(name)
                    .id(id)
                    .listenAddress(Objects.requireNonNull(members.get(id)))
                    .bootstrap(ServerSettings.BootstrapMode.AUTO)
                    .replicas(members.size())
                    .initialMembers(members)
                    .build();
        }

        void start(String id, boolean shared) {
            Path state = settings(id).stateDirectory();
            StateMachineFactory factory;
            if (shared) {
                SharedRocksDb store = SharedRocksDb.open(state, 16 << 20);
                closers.put(id, store::close);
                factory = store.factory((group, replica) -> new Rows());
            } else {
                RocksDbStores stores = new RocksDbStores(state, 16 << 20);
                closers.put(id, stores::close);
                factory = stores.factory((group, replica) -> new Rows());
            }
            servers.put(
                    id,
                    ClusterServer.builder(settings(id), factory).groups(GROUPS).start());
        }

        void startAll(boolean shared) {
            members.keySet().forEach(id -> start(id, shared));
            servers.values().forEach(server -> server.ready(TIMEOUT).join());
        }

        ClusterServer server(String id) {
            return Objects.requireNonNull(servers.get(id));
        }

        long write(String id, long group, int row) {
            return server(id)
                    .host()
                    .sessions()
                    .propose(group, Rows.put(row, 10_000), TIMEOUT)
                    .join()
                    .value();
        }

        ClusterClient connect() {
            return ClusterClient.connect(
                    name, List.copyOf(members.values()), NettyTransport.factory(NettyTransportConfig.loopback()));
        }

        void stop(String id) {
            Objects.requireNonNull(servers.remove(id)).close();
            Objects.requireNonNull(closers.remove(id)).run();
        }

        @Override
        public void close() {
            servers.values().parallelStream().forEach(ClusterServer::close);
            closers.values().forEach(Runnable::run);
        }
    }

    private Path backup(boolean shared) {
        try (Servers old = new Servers("old", "a")) {
            StoppedServer.bootstrap(old.settings("a"));
            old.startAll(shared);
            for (int group = 1; group <= GROUPS; group++) {
                old.write("a", group, 0);
            }
            try (ClusterClient client = old.connect()) {
                ClusterAdmin.of(client).backup(root.resolve("backup"), TIMEOUT, line -> {});
            }
        }
        return root.resolve("backup");
    }

    @Test
    void backupIsRestored() {
        Path backup = backup(true);
        try (Servers next = new Servers("new", "a", "b", "c")) {
            List.of("a", "b", "c").forEach(id -> StoppedServer.restore(next.settings(id), backup, line -> {}));
            next.startAll(true);
            assertThat(next.write("b", 2, 0)).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void backupIsRestoredIntoTheOtherKindOfStore(boolean wasShared) {
        Path backup = backup(wasShared);
        try (Servers next = new Servers("new", "a")) {
            StoppedServer.restore(next.settings("a"), backup, line -> {});
            next.startAll(!wasShared);
            assertThat(next.write("a", 2, 0)).isEqualTo(2);
        }
    }

    private void damage(Servers cluster, String id) throws IOException {
        cluster.startAll(true);
        for (int row = 0; row < 30; row++) {
            cluster.write(id, 1 + row % GROUPS, row);
        }
        await().atMost(TIMEOUT)
                .until(() -> cluster.server(id).host().info().groups().stream()
                        .filter(g -> g.groupId() > 0 && g.groupId() <= GROUPS)
                        .allMatch(g -> g.firstIndex() > 5));
        cluster.stop(id);
        Path state = cluster.settings(id).stateDirectory();
        SharedRocksDb.open(state, 16 << 20).close(); // turns the WAL into a table
        try (Stream<Path> files = Files.walk(state)) {
            Path table = files.filter(file ->
                            file.toString().endsWith(".sst") && file.toFile().length() > 100_000)
                    .findFirst()
                    .orElseThrow();
            try (RandomAccessFile file = new RandomAccessFile(table.toFile(), "rw")) {
                file.seek(file.length() / 2);
                file.writeLong(0);
            }
        }
        cluster.start(id, true);
        await().atMost(TIMEOUT).until(() -> {
            for (int group = 1; group <= GROUPS; group++) {
                cluster.server(id)
                        .host()
                        .groups()
                        .checkConsistency(group, Duration.ofSeconds(5))
                        .handle((report, failure) -> true)
                        .join();
            }
            var health = cluster.server(id).host().health();
            return health.has(ProblemKind.STORE_DAMAGED) || health.has(ProblemKind.STORE_NEEDS_RESTART);
        });
    }

    @Test
    void damagedStoreIsReplacedAsTheManualSays() throws IOException {
        try (Servers cluster = new Servers("x", "a", "b", "c");
                ClusterClient client = cluster.connect()) {
            damage(cluster, "a");
            ClusterAdmin admin = ClusterAdmin.of(client);
            cluster.stop("a");
            Files.move(cluster.settings("a").stateDirectory().resolve("all-groups"), root.resolve("away"));
            cluster.start("a", true);
            await().atMost(TIMEOUT)
                    .until(() -> admin.status(TIMEOUT).servers().stream()
                            .anyMatch(server -> server.report().has(ProblemKind.START_FAILED)));

            assertThat(admin.rebuild("a", OptionalLong.empty(), TIMEOUT, line -> {}))
                    .isEmpty();

            await().atMost(TIMEOUT).until(() -> admin.status(TIMEOUT).isHealthy());
            assertThat(cluster.write("a", 1, 0)).isEqualTo(11);
        }
    }

    @Test
    void recoveryContinuesFromTheSoundSurvivor() throws IOException {
        try (Servers cluster = new Servers("x", "a", "b", "c", "d", "e")) {
            damage(cluster, "a");
            List.of("c", "d", "e", "b", "a").forEach(cluster::stop);
            var survivors = Stream.of("a", "b")
                    .map(id -> StoppedServer.inspect(cluster.settings(id)))
                    .toList();

            var plan = StoppedServer.planRecovery(cluster.settings("b"), survivors);

            assertThat(plan.groups())
                    .filteredOn(group -> group.id() <= GROUPS)
                    .extracting(RecoveryPlan.Group::server)
                    .containsOnly("b");
        }
    }
}

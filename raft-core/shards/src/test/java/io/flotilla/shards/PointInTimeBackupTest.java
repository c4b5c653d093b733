package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.Backup;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of real servers with eight groups. */
@Tag("long")
class PointInTimeBackupTest {
    private static final byte[] ONE = {1};

    private final Path root;
    private volatile boolean refusesCuts;

    PointInTimeBackupTest(@TempDir Path root) {
        this.root = root;
    }

    @Test
    void backupHasNoWriteWithoutAnEarlierOne() throws IOException {
        List<Path> backups = List.of(root.resolve("first"), root.resolve("second"));
        run(settings("live"), (shards, admin) -> {
            WriteChain chain = new WriteChain((key, id) -> shards.propose(Lists.bytes(key), id, ONE, TIMEOUT));
            for (Path backup : backups) {
                int before = chain.acknowledged();
                await().atMost(TIMEOUT).until(() -> chain.acknowledged() > before + 50);
                assertThat(admin.backup(backup, TIMEOUT, line -> {}).pointInTime())
                        .isTrue();
            }
            assertThat(chain.failures()).isZero();
            chain.stop();
        });
        for (Path backup : backups) {
            ServerSettings restored = settings("from-" + backup.getFileName());
            StoppedServer.restore(restored, backup, line -> {});
            run(restored, (shards, admin) -> {
                List<Long> writes = WriteChain.KEYS.stream()
                        .map(key -> shards.read(Lists.bytes(key), ONE, TIMEOUT).join())
                        .map(all -> (long) Objects.requireNonNull(all).length)
                        .toList();
                assertThat(writes).allMatch(count -> count >= 3);
                assertThat(WriteChain.hasHole(writes))
                        .as("a hole in %s", writes)
                        .isFalse();
            });
        }
    }

    @Test
    void threeFailedTriesGiveACompleteBackupAndAnError() throws IOException {
        Path backup = root.resolve("backup");
        refusesCuts = true;
        run(settings("live"), (shards, admin) -> {
            List<String> lines = new ArrayList<>();
            assertThatThrownBy(() -> admin.backup(backup, TIMEOUT, lines::add))
                    .isInstanceOf(FlotillaException.SnapshotFailed.class)
                    .hasMessageContainingAll("not one point in time", "--allow-per-group");
            assertThat(lines)
                    .filteredOn(line -> line.startsWith("cutting all groups again"))
                    .hasSize(2);
            assertThat(admin.backup(root.resolve("allowed"), TIMEOUT, true, line -> {})
                            .pointInTime())
                    .isFalse();
        });
        Backup written = Backup.verify(backup, line -> {});
        assertThat(written.pointInTime()).isFalse();
        assertThat(written.isConsistentCut()).isTrue();
    }

    @Test
    void serverThatCannotCutCostsOnlyOneTry() throws IOException {
        Map<String, String> members = Map.of("a", freeAddress(), "b", freeAddress(), "c", freeAddress());
        Deque<AutoCloseable> open = new ArrayDeque<>();
        try {
            Map<String, ClusterServer> servers = new TreeMap<>();
            for (String id : members.keySet()) {
                ServerSettings settings = ServerSettings.builder(root.resolve(id))
                        .deployment("live")
                        .id(id)
                        .initialMembers(members)
                        .build();
                RocksDbStores stores = new RocksDbStores(settings.stateDirectory(), 16 << 20);
                open.push(stores);
                ClusterServer server = start(settings, stores, () -> id.equals("c"));
                open.push(server);
                servers.put(id, server);
            }
            servers.values().forEach(server -> server.ready(TIMEOUT).join());
            ClusterClient client = ClusterClient.connect(
                    "live", List.copyOf(members.values()), NettyTransport.factory(NettyTransportConfig.loopback()));
            open.push(client);
            Shards shards = Shards.of(client);
            await().atMost(TIMEOUT).until(() -> shards.status(TIMEOUT).join().settled());
            // With all leaders on one server, no leadership transfer can cost a try.
            for (String id : List.of("b", "c")) {
                Objects.requireNonNull(servers.get(id)).host().drain(TIMEOUT).join();
            }

            Backup backup = ClusterAdmin.of(client).backup(root.resolve("backup"), TIMEOUT, line -> {});

            assertThat(backup.pointInTime()).isTrue();
        } finally {
            CloseHelper.closeAll(open);
        }
    }

    private ServerSettings settings(String name) throws IOException {
        return ServerSettings.builder(root.resolve(name))
                .deployment(name)
                .id("a")
                .listenAddress(freeAddress())
                .build();
    }

    private static String freeAddress() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "127.0.0.1:" + probe.getLocalPort();
        }
    }

    private static ClusterServer start(ServerSettings settings, RocksDbStores stores, BooleanSupplier refusesCuts) {
        return ShardServer.builder(
                        settings,
                        ShardService.builder(stores, Lists::new).groups(8).build())
                .access(request -> {
                    if (refusesCuts.getAsBoolean() && request.service().endsWith("cut-all")) {
                        throw new FlotillaException.Busy("not now");
                    }
                })
                .start();
    }

    private void run(ServerSettings settings, BiConsumer<Shards, ClusterAdmin> test) {
        try (var stores = new RocksDbStores(settings.stateDirectory(), 16 << 20);
                var server = start(settings, stores, () -> refusesCuts);
                var client = ClusterClient.connect(
                        settings.deployment(),
                        List.of(settings.listenAddress()),
                        NettyTransport.factory(NettyTransportConfig.loopback()))) {
            server.ready(TIMEOUT).join();
            test.accept(Shards.of(client), ClusterAdmin.of(client));
        }
    }
}

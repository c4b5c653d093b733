package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.SharedRocksDb;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Three servers of a service, on the loopback ports that its stored sample records. */
final class ReleasedService implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(60);
    static final int VERSION = 2;

    final List<ServerSettings> settings;
    final ClusterClient client;
    final List<ClusterServer> servers = new ArrayList<>();

    private final List<Runnable> storeClosers = new ArrayList<>();

    /** Stores each command under its revision, so a read shows their order and any repetition. */
    static class Journal implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView rows) {
            rows.put(ByteBuffer.allocate(Long.BYTES).putLong(command.revision()).array(), command.payload());
            return Result.NONE;
        }

        @Override
        public byte[] lookup(byte[] query, ReadView rows) {
            return rows.scan(new byte[0], null, 100).stream()
                    .map(row -> new String(row.value(), UTF_8))
                    .collect(Collectors.joining(" "))
                    .getBytes(UTF_8);
        }
    }

    ReleasedService(Path root, String deployment, int firstPort) {
        Map<String, String> members = Map.of(
                "a",
                "127.0.0.1:" + firstPort,
                "b",
                "127.0.0.1:" + (firstPort + 1),
                "c",
                "127.0.0.1:" + (firstPort + 2));
        settings = members.keySet().stream()
                .map(id -> ServerSettings.builder(root.resolve(deployment).resolve(id))
                        .deployment(deployment)
                        .id(id)
                        .initialMembers(members)
                        .build())
                .toList();
        client = ClusterClient.connect(
                deployment, List.copyOf(members.values()), NettyTransport.factory(NettyTransportConfig.loopback()));
    }

    /** Starts the build that has written the sample of release 0.7, with the builder in place of its constructor. */
    void start() {
        start(own -> ShardService.builder(own, Journal::new).groups(3).build());
    }

    /** Starts a build that has followed the manual of 0.12, but has not required its version yet. */
    void startWithFeatures() {
        start(own -> ShardService.builder(own, Journal::new)
                .adoptFeaturesAt(VERSION + 1)
                .build());
    }

    void start(Function<RocksDbStores, ShardService> services) {
        for (ServerSettings each : settings) {
            RocksDbStores own = new RocksDbStores(each.stateDirectory(), 16 << 20);
            storeClosers.add(own::close);
            servers.add(ShardServer.builder(each, services.apply(own))
                    .host(config -> config.applicationVersion(VERSION))
                    .start());
        }
        awaitReady();
    }

    /** Starts plain groups, which share one database on each server. */
    void startShared(Supplier<RocksDbStateMachine> machines, int groups) {
        for (ServerSettings each : settings) {
            SharedRocksDb own = SharedRocksDb.open(each.stateDirectory(), 16 << 20);
            storeClosers.add(own::close);
            servers.add(ClusterServer.builder(each, own.factory((group, replica) -> machines.get()))
                    .groups(groups)
                    .start());
        }
        awaitReady();
    }

    /** Starts plain groups whose state machines need no store. */
    void startPlain(StateMachineFactory machines, int groups) {
        settings.forEach(each ->
                servers.add(ClusterServer.builder(each, machines).groups(groups).start()));
        awaitReady();
    }

    private void awaitReady() {
        servers.forEach(server -> server.ready(TIMEOUT).join());
        // The data of 0.7 has no cluster id, so the servers must agree on one.
        await().atMost(TIMEOUT)
                .until(() -> client.clusterId().isPresent()
                        && servers.stream()
                                .allMatch(server -> server.clusterId().equals(client.clusterId())));
    }

    @Override
    public void close() {
        client.close();
        servers.parallelStream().forEach(ClusterServer::close);
        storeClosers.forEach(Runnable::run);
    }
}

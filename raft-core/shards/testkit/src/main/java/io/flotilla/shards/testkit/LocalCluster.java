package io.flotilla.shards.testkit;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.agrona.IoUtil;
import org.jspecify.annotations.Nullable;

/**
 * Servers of a sharded service in this JVM, on free loopback ports, with their data in a temporary directory. The JVM
 * needs the flags of a server. Its methods block. Not thread safe.
 *
 * <pre>{@code
 * try (var cluster = LocalCluster.start(3, stores -> ShardService.builder(stores, Orders::new).build())) {
 *     cluster.shards().propose(key, command, timeout).join();
 *     cluster.stop("s1");
 * }
 * }</pre>
 */
public final class LocalCluster implements AutoCloseable {
    private static final String DEPLOYMENT = "test";
    private static final int MAX_SERVERS = 9;
    private static final long MEMORY_BYTES = 32 << 20;
    private static final Duration READY = Duration.ofMinutes(2);
    /** Below Linux's ephemeral range, so that no outgoing connection takes the port of a stopped server. */
    private static final int FIRST_PORT = 10_000;

    private static final int PORTS = 2_000;

    private record Running(RocksDbStores stores, ClusterServer server) {
        void close() {
            try (stores) {
                server.close();
            }
        }
    }

    private final BiFunction<ServerSettings, RocksDbStores, ClusterServer.Builder> servers;
    private final Path directory;
    private final Map<String, String> addresses = new TreeMap<>();
    private final Map<String, Running> running = new TreeMap<>();
    private @Nullable ClusterClient client;
    private @Nullable Shards shards;

    private LocalCluster(BiFunction<ServerSettings, RocksDbStores, ClusterServer.Builder> servers) {
        this.servers = servers;
        try {
            this.directory = Files.createTempDirectory("flotilla-cluster");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Starts the servers {@code s1} to {@code sN}, and waits until they serve.
     *
     * @param count 1 to 9; each group has up to three replicas
     * @param services makes a new service for each start of a server
     */
    public static LocalCluster start(int count, Function<RocksDbStores, ShardService> services) {
        return start(count, (settings, stores) -> ShardServer.builder(settings, services.apply(stores)));
    }

    /** As {@link #start(int, Function)}, for servers with access checks, an application version or other extensions. */
    public static LocalCluster start(
            int count, BiFunction<ServerSettings, RocksDbStores, ClusterServer.Builder> servers) {
        if (count < 1 || count > MAX_SERVERS) {
            throw new FlotillaException.InvalidRequest("count must be within 1.." + MAX_SERVERS + ", not " + count);
        }
        LocalCluster cluster = new LocalCluster(servers);
        try {
            for (int i = 1; i <= count; i++) {
                cluster.addresses.put("s" + i, cluster.freeAddress());
            }
            cluster.ids().forEach(cluster::launch);
            cluster.ids().forEach(id -> cluster.server(id).ready(READY).join());
            cluster.client = ClusterClient.connect(
                    DEPLOYMENT,
                    List.copyOf(cluster.addresses.values()),
                    NettyTransport.factory(NettyTransportConfig.loopback()));
            cluster.shards = Shards.of(cluster.client);
            return cluster;
        } catch (RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    /** The calls of {@link #client}. */
    public Shards shards() {
        return Objects.requireNonNull(shards);
    }

    /** A client with the role administrator, which the cluster closes. */
    public ClusterClient client() {
        return Objects.requireNonNull(client);
    }

    /** The ids of all servers, whether they run or not. */
    public List<String> ids() {
        return List.copyOf(addresses.keySet());
    }

    /** @throws FlotillaException.InvalidRequest unless that server runs */
    public ClusterServer server(String id) {
        return runningOf(id).server;
    }

    /**
     * Closes a server, and keeps its data.
     *
     * @throws FlotillaException.InvalidRequest unless it runs
     */
    public void stop(String id) {
        Running server = runningOf(id);
        running.remove(id);
        server.close();
    }

    /**
     * Starts a server on its data, and first stops it if it runs. It does not wait for {@link ClusterServer#ready},
     * which may need other servers.
     */
    public ClusterServer restart(String id) {
        if (running.containsKey(id) || !addresses.containsKey(id)) {
            stop(id);
        }
        return launch(id);
    }

    /** Stops everything, and deletes the data. */
    @Override
    public void close() {
        if (client != null) {
            client.close();
        }
        // At the same time, so that no server waits to hand over its leaderships.
        List<CompletableFuture<?>> closed = running.values().stream()
                .<CompletableFuture<?>>map(
                        each -> CompletableFuture.runAsync(each::close, task -> new Thread(task).start()))
                .toList();
        running.clear();
        try {
            CompletableFuture.allOf(closed.toArray(CompletableFuture<?>[]::new)).join();
        } finally {
            IoUtil.delete(directory.toFile(), true);
        }
    }

    private ClusterServer launch(String id) {
        System.setProperty(LmdbLogDb.DEVELOPMENT_PROPERTY, "true"); // the directories are temporary
        ServerSettings settings = ServerSettings.builder(directory.resolve(id))
                .deployment(DEPLOYMENT)
                .id(id)
                .listenAddress(Objects.requireNonNull(addresses.get(id)))
                .initialMembers(addresses.size() == 1 ? Map.of() : addresses) // one server runs alone
                .replicas(Math.min(3, addresses.size()))
                .build();
        RocksDbStores stores = new RocksDbStores(settings.stateDirectory(), MEMORY_BYTES);
        try {
            ClusterServer server = servers.apply(settings, stores).start();
            running.put(id, new Running(stores, server));
            return server;
        } catch (RuntimeException | Error e) {
            stores.close();
            throw e;
        }
    }

    private Running runningOf(String id) {
        Running found = running.get(id);
        if (found == null) {
            throw new FlotillaException.InvalidRequest("server " + id + " does not run; these do: " + running.keySet());
        }
        return found;
    }

    private String freeAddress() {
        for (int attempt = 1; ; attempt++) {
            int port = FIRST_PORT + ThreadLocalRandom.current().nextInt(PORTS);
            try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                String address = "127.0.0.1:" + probe.getLocalPort();
                if (!addresses.containsValue(address)) {
                    return address;
                }
            } catch (IOException e) {
                if (attempt >= PORTS) {
                    throw new UncheckedIOException("no loopback port from " + FIRST_PORT + " is free", e);
                }
            }
        }
    }
}

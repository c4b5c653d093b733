package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;

import io.flotilla.ClusterClient;
import io.flotilla.entities.Entities;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;

/** One real server with one group of entities, and a client. */
final class EntityServer implements AutoCloseable {
    final ClusterServer server;
    final Shards shards;

    private final RocksDbStores stores;
    private final ClusterClient client;

    EntityServer(Path root, String deployment, Entities entities) throws IOException {
        ServerSettings settings = ServerSettings.builder(root.resolve(deployment))
                .deployment(deployment)
                .id("a")
                .listenAddress("127.0.0.1:" + freePort())
                .build();
        stores = new RocksDbStores(settings.stateDirectory(), 16 << 20);
        ShardService service = ShardService.builder(stores, entities).groups(1).build();
        server = ShardServer.builder(settings, service).start();
        server.ready(TIMEOUT).join();
        client = ClusterClient.connect(
                deployment, List.of(settings.listenAddress()), NettyTransport.factory(NettyTransportConfig.loopback()));
        shards = Shards.of(client);
    }

    @Override
    public void close() {
        client.close();
        server.close();
        stores.close();
    }

    private static int freePort() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return probe.getLocalPort();
        }
    }
}

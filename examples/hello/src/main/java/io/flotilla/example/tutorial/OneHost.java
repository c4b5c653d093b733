package io.flotilla.example.tutorial;

import static io.flotilla.Blocking.await;

import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** Writes to and reads from a group with one member. */
public final class OneHost {
    private OneHost() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) throws InterruptedException {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        var config = NodeHostConfig.builder("one", "a", Path.of("data/one"), LmdbLogDb.factory(), transport);
        var timeout = Duration.ofSeconds(30);
        try (NodeHost host = NodeHost.open(config.build())) {
            host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "a")), Counter.FACTORY);
            await(host.ready(1, timeout));
            await(host.propose(1, new byte[] {5}, timeout));
            System.out.println("total: " + await(host.read(1, "total", timeout)));
        }
    }
}

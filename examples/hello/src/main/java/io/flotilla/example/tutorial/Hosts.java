package io.flotilla.example.tutorial;

import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Starts the hosts {@code a} to {@code d} on loopback. {@code -Dports} replaces their four ports. */
final class Hosts {
    private Hosts() {}

    static String address(String id) {
        String[] ports = System.getProperty("ports", "7101,7102,7103,7104").split(",", -1);
        return "127.0.0.1:" + ports[id.charAt(0) - 'a'];
    }

    static NodeHostConfig.Builder config(String deployment, String id) {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        return NodeHostConfig.builder(deployment, id, Path.of("data", deployment, id), LmdbLogDb.factory(), transport)
                .listenAddress(address(id))
                .addresses(Map.of("a", address("a"), "b", address("b"), "c", address("c")));
    }

    static NodeHost startMember(String id, long replicaId) {
        NodeHost host = NodeHost.open(config("three", id).build());
        host.startReplica(GroupConfig.founding(1, replicaId, Map.of(1L, "a", 2L, "b", 3L, "c")), Counter.FACTORY);
        return host;
    }

    static NodeHost startWithPlacement(String id) {
        var config = config("many", id).resolver(group -> Counter.FACTORY).placement(true);
        NodeHost host = NodeHost.open(config.build());
        var unused = host.groups().startAllAsync(group -> Counter.FACTORY); // health and the log report failures
        host.placement().bootstrap(List.of("a", "b", "c"));
        return host;
    }
}

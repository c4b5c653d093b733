package io.flotilla.example.hello;

import static io.flotilla.Blocking.await;

import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** Three hosts replicate one group: a greeting proposed on one is read on another. */
public final class Hello {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private Hello() {}

    /** The only argument is a directory for the three logs. */
    public static void main(String[] args) throws InterruptedException {
        var addresses = Map.of("a", "127.0.0.1:7101", "b", "127.0.0.1:7102", "c", "127.0.0.1:7103");
        System.out.println(run(Path.of(args.length > 0 ? args[0] : "target/hello"), addresses));
    }

    /** Here the three are in one JVM; in production each is a process of its own. */
    static String run(Path directory, Map<String, String> addresses) throws InterruptedException {
        try (NodeHost a = start(1, directory.resolve("a"), addresses);
                NodeHost b = start(2, directory.resolve("b"), addresses);
                NodeHost c = start(3, directory.resolve("c"), addresses)) {
            await(a.ready(1, TIMEOUT));
            await(c.ready(1, TIMEOUT));
            await(a.propose(1, "hello, world".getBytes(StandardCharsets.UTF_8), TIMEOUT));
            return (String) await(c.read(1, "latest", TIMEOUT));
        }
    }

    static NodeHost start(long replica, Path directory, Map<String, String> addresses) {
        Map<Long, String> members = Map.of(1L, "a", 2L, "b", 3L, "c");
        String name = members.getOrDefault(replica, "");
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        NodeHost host = NodeHost.open(NodeHostConfig.builder("hello", name, directory, LmdbLogDb.factory(), transport)
                .listenAddress(addresses.getOrDefault(name, ""))
                .addresses(addresses)
                .build());
        var machine = StateMachineFactory.inMemory((group, id) -> new Greetings());
        host.startReplica(GroupConfig.founding(1, replica, members), machine);
        return host;
    }
}

package io.flotilla.integration.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;

/** Hosts h1 to h3 with LMDB and Netty on loopback. Their resolvers accept every group. */
final class ThreeHosts implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
    static final StateMachineFactory FACTORY = StateMachineFactory.inMemory((group, replica) -> new Greetings());

    private final Path directory;
    private final Map<Integer, NodeHost> hosts = new ConcurrentSkipListMap<>();
    private final Map<String, String> addresses = new TreeMap<>();

    ThreeHosts(Path directory) {
        this.directory = directory;
        IntStream.rangeClosed(1, 3).forEach(this::start);
    }

    NodeHost host(int id) {
        return Objects.requireNonNull(hosts.get(id));
    }

    List<NodeHost> all() {
        return List.copyOf(hosts.values());
    }

    void start(int id) {
        String name = "h" + id;
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        NodeHost host = NodeHost.open(
                NodeHostConfig.builder("three", name, directory.resolve(name), LmdbLogDb.factory(), transport)
                        .listenAddress("127.0.0.1:0")
                        .resolver(group -> FACTORY)
                        .build());
        hosts.put(id, host);
        addresses.put(name, host.localAddress());
        all().forEach(each -> each.setAddresses(addresses));
        assertThat(host.groups().startAll(group -> FACTORY)).isEmpty();
    }

    void stop(int id) {
        host(id).close();
        hosts.remove(id);
    }

    /** Starts a group on all hosts, without waiting for its election. */
    void create(long group) {
        hosts.forEach((id, host) -> host.startReplica(GroupConfig.founding(group, id, MEMBERS), FACTORY));
    }

    /** Writes through a session, which retries across elections. */
    CompletableFuture<ProposalResult> write(int id, long group, String text) {
        return host(id).openSession(group, TIMEOUT)
                .thenCompose(session -> session.propose(text.getBytes(UTF_8), TIMEOUT));
    }

    @Override
    public void close() {
        hosts.keySet().forEach(this::stop);
    }
}

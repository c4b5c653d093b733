package io.flotilla.integration.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The directories of a small state stay small after any number of commands, and a host starts from its newest snapshot.
 * {@code -Ddirectory.commands=10000000} sets the number of commands, and {@code -Ddirectory.hosts=3} the number of
 * hosts. The test prints its measurements.
 */
@Tag("long")
class SmallDirectoryTest {
    private static final int COMMANDS = Integer.getInteger("directory.commands", 2_000_000);
    private static final int HOSTS = Integer.getInteger("directory.hosts", 1);
    private static final int OUTSTANDING = 20_000;
    private static final long MOST_BYTES = 64L << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    /** By replica id. */
    private final Map<Long, NodeHost> hosts = new TreeMap<>();

    private final Map<String, String> addresses = new TreeMap<>();

    @AfterEach
    void closeAll() {
        hosts.values().forEach(NodeHost::close);
    }

    @Test
    void manyCommandsToASmallStateLeaveASmallDirectory() throws IOException {
        for (long replica = 1; replica <= HOSTS; replica++) {
            open(replica);
        }
        hosts.keySet().forEach(this::start);
        for (NodeHost host : hosts.values()) {
            host.ready(1, TIMEOUT).join();
        }
        propose(host(1));
        long last = host(1).info(1).lastIndex();
        await().atMost(TIMEOUT)
                .until(() -> hosts.values().stream()
                        .allMatch(
                                host -> last - host.info(1).firstIndex() < GroupConfig.DEFAULT_SNAPSHOT_AFTER_ENTRIES));
        host(1).close();
        long begun = System.nanoTime();
        open(1);
        start(1);
        long startedMs = (System.nanoTime() - begun) / 1_000_000;
        host(1).ready(1, TIMEOUT).join();
        long readyMs = (System.nanoTime() - begun) / 1_000_000;
        assertThat(host(1).read(1, "latest", TIMEOUT).join()).isEqualTo("greeting " + (COMMANDS - 1));
        assertThat(host(1).info(1).firstIndex()).isGreaterThan(1);
        closeAll();
        long most = 0;
        for (String host : addresses.keySet()) {
            most = Math.max(most, bytesIn(host));
        }
        System.out.println(COMMANDS + " commands leave at most " + most + " bytes on a host; one of " + HOSTS
                + " started again in " + startedMs + " ms and was ready after " + readyMs
                + " ms; an election, where one is needed, takes one to two seconds");
        assertThat(most).isLessThan(MOST_BYTES);
    }

    private static void propose(NodeHost host) {
        ArrayDeque<CompletableFuture<ProposalResult>> underWay = new ArrayDeque<>();
        for (int i = 0; i < COMMANDS; i++) {
            if (underWay.size() == OUTSTANDING) {
                underWay.remove().join();
            }
            underWay.add(host.propose(1, ("greeting " + i).getBytes(StandardCharsets.UTF_8), TIMEOUT));
        }
        underWay.forEach(CompletableFuture::join);
    }

    private NodeHost host(long replica) {
        return Objects.requireNonNull(hosts.get(replica));
    }

    private static String name(long replica) {
        return "host-" + replica;
    }

    private void open(long replica) {
        NodeHost host = NodeHost.open(NodeHostConfig.builder(
                        "small",
                        name(replica),
                        directory.resolve(name(replica)),
                        LmdbLogDb.factory(),
                        NettyTransport.factory(NettyTransportConfig.loopback()))
                .build());
        hosts.put(replica, host);
        addresses.put(name(replica), host.localAddress());
    }

    private void start(long replica) {
        hosts.values().forEach(host -> host.setAddresses(addresses));
        Map<Long, String> founders = new TreeMap<>();
        for (long founder = 1; founder <= HOSTS; founder++) {
            founders.put(founder, name(founder));
        }
        host(replica)
                .startReplica(
                        GroupConfig.founding(1, replica, founders),
                        StateMachineFactory.inMemory((group, id) -> new Greetings()));
    }

    private long bytesIn(String host) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve(host))) {
            long bytes = 0;
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                bytes += Files.size(file);
            }
            return bytes;
        }
    }
}

package io.flotilla.integration.client;

import static io.flotilla.integration.client.Servers.GROUP;
import static io.flotilla.integration.client.Servers.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.config.ClientConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client with the Netty transport, against hosts with LMDB. */
@Tag("slow")
class ClusterClientTest {
    private static final byte[] COMMAND = {1, 2, 3};

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void servesEachCallAndLeavesNothing(boolean tls) throws Exception {
        try (Servers servers = new Servers(directory, tls)) {
            servers.start(1, 2, 3);
            byte[] large = new byte[2 << 20];
            new Random(1).nextBytes(large);
            try (ClusterClient client = servers.connect("web")) {
                var subscriber = new Commands(client.subscribe(
                        GROUP, client.endPosition(GROUP, TIMEOUT).join()));
                List<Long> written = new ArrayList<>();
                for (byte[] payload : List.of(COMMAND, large)) {
                    for (ProposalResult result : List.of(
                            client.sessions().propose(GROUP, payload, TIMEOUT).join(),
                            client.propose(GROUP, payload, TIMEOUT).join())) {
                        assertThat(result.data()).isEqualTo(payload);
                        written.add(result.index());
                    }
                    assertThat(client.query(GROUP, payload, TIMEOUT).join()).isEqualTo(payload);
                }

                assertThat(Servers.count(client)).isEqualTo(4);
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(subscriber.indexes).containsExactlyElementsOf(written));
                assertThat(client.servers().values()).containsExactlyElementsOf(servers.addresses);
            }
            for (NodeHost host : servers.hosts) {
                await().untilAsserted(() ->
                        assertThat(host.info().underWay()).doesNotContainKeys("client_connections", "client_bytes"));
                assertThat(host.addresses()).containsOnlyKeys("h1", "h2", "h3");
            }
        }
    }

    @Test
    void certificateDecidesTheRole() throws Exception {
        try (Servers servers = new Servers(directory, true)) {
            servers.start(1, 2, 3);
            ClientConfig claimsOps = Servers.client(directory, "reports", servers.addresses)
                    .name("ops")
                    .build();
            byte[] largest = new byte[1_000_000];
            try (ClusterClient reader = ClusterClient.connect(claimsOps);
                    ClusterClient writer = servers.connect("web");
                    ClusterClient admin = servers.connect("ops")) {
                assertDenied(reader.propose(GROUP, COMMAND, TIMEOUT), "role writer");
                assertDenied(reader.sessions().propose(GROUP, COMMAND, TIMEOUT), "role writer");
                assertDenied(writer.call("echo", COMMAND, TIMEOUT), "role admin");
                writer.sessions().propose(GROUP, COMMAND, TIMEOUT).join();

                assertThat(Servers.count(reader)).isEqualTo(1);
                assertThat(admin.call("h3", "echo", largest, TIMEOUT).join()).isEqualTo(largest);
            }
        }
    }

    /** An unanswered dial would let {@code connect} return, so an exception shows that the refusal came at once. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void refusalsNameTheirRemedy(boolean tls) throws Exception {
        try (Servers servers = new Servers(directory, tls);
                NodeHost closed = NodeHost.open(Servers.config(directory, "h1")
                        .listenAddress(servers.addresses.get(0))
                        .build())) {
            servers.start(2);
            var transport = Security.transport(directory, "web");

            assertThatThrownBy(() -> ClusterClient.connect("payments", servers.addresses.subList(1, 3), transport))
                    .isInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining(tls ? "flotilla://payments/client/<name> is needed" : "orders, not payments");
            assertThatThrownBy(() -> servers.connect("guest"))
                    .isInstanceOf(FlotillaException.PermissionDenied.class)
                    .hasMessageContainingAll("guest needs the role reader", "grant it");
            assertThatThrownBy(() -> ClusterClient.connect("orders", List.of(closed.localAddress()), transport))
                    .isInstanceOf(FlotillaException.PermissionDenied.class)
                    .hasMessageContainingAll("accepts no clients", "Builder.clients");
        }
    }

    @Tag("long")
    @Test
    void killedLeaderLosesAndRepeatsNoCommand() throws Exception {
        try (Servers servers = new Servers(directory, false)) {
            Process leader = startWithForkedLeader(servers);
            try (var client = ClusterClient.connect(Servers.client(directory, "web", servers.addresses.subList(0, 1))
                    .build())) {
                var subscriber = new Commands(client.subscribe(GROUP, LogPosition.START));
                List<CompletableFuture<ProposalResult>> calls = new ArrayList<>();
                for (int i = 0; i < 1_000; i++) {
                    calls.add(client.sessions().propose(GROUP, COMMAND, TIMEOUT));
                    calls.get(Math.max(0, i - 32)).join();
                    if (i == 500) {
                        leader.destroyForcibly();
                    }
                }

                assertThat(calls.stream().map(call -> call.join().value()).sorted())
                        .isEqualTo(LongStream.rangeClosed(1, 1_000).boxed().toList());
                assertThat(Servers.count(client)).isEqualTo(1_000);
                List<Long> indexes =
                        calls.stream().map(call -> call.join().index()).sorted().toList();
                await().atMost(TIMEOUT).until(() -> subscriber.indexes.size() >= 1_000);
                assertThat(subscriber.indexes).containsExactlyElementsOf(indexes);
            }
        }
    }

    @Tag("long")
    @ParameterizedTest
    @CsvSource({"reports, false", "reports, true", "forwarded, false"})
    void burstOfReadsWithLargeAnswersFitsTheHeapOfTheServer(String name, boolean lease) throws Exception {
        try (Servers servers = new Servers(directory, false)) {
            Process leader = startWithForkedLeader(servers);
            byte[] query = ByteBuffer.allocate(Integer.BYTES).putInt(1_000_000).array();
            if (lease) {
                servers.hosts
                        .get(0)
                        .groups()
                        .setLease(GROUP, Duration.ofMillis(500), TIMEOUT)
                        .join();
            }
            try (ClusterClient client = servers.connect(name)) {
                Servers.count(client);
                List<CompletableFuture<Boolean>> reads = new ArrayList<>();
                for (int i = 0; i < 2_000; i++) {
                    var read =
                            lease ? client.queryWithLease(GROUP, query, TIMEOUT) : client.query(GROUP, query, TIMEOUT);
                    reads.add(read.handle((answer, cause) -> cause == null || cause instanceof FlotillaException.Busy));
                }

                assertThat(reads).allMatch(CompletableFuture::join);
                assertThat(leader.isAlive())
                        .as(Files.readString(servers.log(Servers.class)))
                        .isTrue();
            }
        }
    }

    @Tag("long")
    @Test
    void needsFourThreadsAndAHeapOf32Megabytes() throws Exception {
        try (Servers servers = new Servers(directory, true)) {
            servers.start(1, 2, 3);

            Process client = servers.fork(SmallClient.class, "-Xmx32m", "-XX:+ExitOnOutOfMemoryError");

            assertThat(client.onExit()).succeedsWithin(TIMEOUT.multipliedBy(3));
            assertThat(client.exitValue())
                    .as(Files.readString(servers.log(SmallClient.class)))
                    .isZero();
        }
    }

    @Tag("long")
    @Test
    void closeEndsTheCallsOfOtherThreadsWithTrueOutcomes() throws Exception {
        try (Servers servers = new Servers(directory, false)) {
            servers.start(1, 2, 3);
            Queue<CompletableFuture<ProposalResult>> calls = new ConcurrentLinkedQueue<>();
            for (int round = 0; round < 10; round++) {
                closeDuringCalls(servers.connect("web"), calls);
            }

            List<Outcome> outcomes = calls.stream()
                    .map(call -> call.handle((result, cause) ->
                                    cause == null ? Outcome.APPLIED : ((FlotillaException) cause).outcome())
                            .join())
                    .toList();
            try (ClusterClient client = servers.connect("web")) {
                assertThat(Servers.count(client))
                        .isBetween(
                                outcomes.stream()
                                        .filter(Outcome.APPLIED::equals)
                                        .count(),
                                outcomes.stream()
                                        .filter(outcome -> outcome != Outcome.NOT_APPLIED)
                                        .count());
            }
        }
    }

    /** Starts h1 in its own process, which ends if its heap is full, and makes it the leader. */
    private static Process startWithForkedLeader(Servers servers) throws IOException {
        Process leader = servers.fork(Servers.class, "-Xmx256m", "-XX:+ExitOnOutOfMemoryError");
        servers.start(2, 3);
        NodeHost follower = servers.hosts.get(0);
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
            follower.transferLeadership(GROUP, 1, TIMEOUT).join();
            return follower.leader(GROUP).hostId().equals("h1");
        });
        return leader;
    }

    private static void closeDuringCalls(ClusterClient client, Queue<CompletableFuture<ProposalResult>> all)
            throws InterruptedException {
        Duration day = Duration.ofDays(1);
        Queue<CompletableFuture<ProposalResult>> calls = new ConcurrentLinkedQueue<>();
        var subscriber = new Commands(client.subscribe(GROUP, LogPosition.ofIndex(Long.MAX_VALUE / 2)));
        List<Thread> callers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            boolean inSession = i % 2 == 0;
            callers.add(new Thread(() -> {
                CompletableFuture<ProposalResult> call;
                do {
                    call = inSession
                            ? client.sessions().propose(GROUP, COMMAND, day)
                            : client.propose(GROUP, COMMAND, day);
                    calls.add(call);
                } while (call.handle((result, cause) -> cause == null).join());
            }));
        }
        callers.forEach(Thread::start);
        await().atMost(TIMEOUT).until(() -> calls.size() > 20);

        client.close();

        for (Thread caller : callers) {
            caller.join(TIMEOUT.toMillis());
        }
        assertThat(calls).allMatch(CompletableFuture::isDone);
        assertThat(calls)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .hasSize(callers.size())
                .allSatisfy(call -> assertThatThrownBy(call::join).hasCauseInstanceOf(FlotillaException.Stopped.class));
        assertThat(subscriber.error).succeedsWithin(TIMEOUT).isInstanceOf(FlotillaException.Stopped.class);
        all.addAll(calls);
    }

    private static void assertDenied(CompletableFuture<?> call, String text) {
        assertThatThrownBy(call::join)
                .hasCauseInstanceOf(FlotillaException.PermissionDenied.class)
                .hasMessageContaining(text);
    }
}

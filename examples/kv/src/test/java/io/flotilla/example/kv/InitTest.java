package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Beyond loopback, empty nodes form a cluster only on init. */
@Tag("long")
class InitTest {
    /** Resolves to 127.0.0.1. A node resolves no name for its checks, so this one counts as beyond loopback. */
    private static final String NAME = "kv.test";

    private static final String FLAGS = " --groups=1 --insecure";

    @ParameterizedTest
    @ValueSource(strings = {"seeds", "members", "sole member"})
    void emptyNodesWaitForInit(String kind, @TempDir Path directory) throws Exception {
        HostsFileJvm.run(Scenario.class, directory, NAME, kind);
    }

    @Test
    void memberThatAConcurrentInitHasStartedIsNotTakenForAWipedOne(@TempDir Path directory) throws IOException {
        HttpServer first = memberThatStartsAfter("n1", 0);
        HttpServer second = memberThatStartsAfter("n2", 1);
        try (TestNodes nodes = new TestNodes(directory)) {
            String endpoints = "--endpoints=127.0.0.1:%d,127.0.0.1:%d"
                    .formatted(first.getAddress().getPort(), second.getAddress().getPort());

            assertThat(nodes.succeeds(1, "init", endpoints)).contains("ready");
        } finally {
            first.stop(0);
            second.stop(0);
        }
    }

    /** A mock that reports itself as empty in its first responses, and then as a member with committed entries. */
    private static HttpServer memberThatStartsAfter(String id, int responses) throws IOException {
        AtomicInteger seen = new AtomicInteger();
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String result = switch (exchange.getRequestURI().getPath()) {
                case "/raft/seed" ->
                    "{'hostId':'%s','token':'','member':%b,'addresses':{'n1':'','n2':''}}"
                            .formatted(id, seen.getAndIncrement() >= responses);
                case "/raft/groups" -> "[{'commitIndex':1}]";
                default -> "'OK'";
            };
            byte[] body = ("{'code':0,'msg':'','result':" + result + "}")
                    .replace('\'', '"')
                    .getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        return server;
    }

    /** Exits with 1 if an assertion fails. */
    record Scenario(TestNodes nodes) {
        public static void main(String[] args) throws IOException {
            try (TestNodes nodes = new TestNodes(Path.of(args[0]))) {
                IntStream.of(1, 2, 3).forEach(node -> nodes.name(node, NAME));
                Scenario scenario = new Scenario(nodes);
                switch (args[1]) {
                    case "seeds" -> scenario.seedsWaitForInitAtTheirFirstStartAndAfterTheyLoseAllData();
                    case "members" -> scenario.initialMembersNeedInitTogetherAndOnlyOnce();
                    default -> scenario.wipedSoleMemberAcknowledgesNothingAndInitSeesTheSurvivor();
                }
            }
        }

        private void seedsWaitForInitAtTheirFirstStartAndAfterTheyLoseAllData() {
            String flags = nodes.seeds(1, 2) + FLAGS;
            CompletableFuture<Void> first = nodes.launchWaiting(flags, 1);
            awaitRefusal(1, "needs all seeds");
            assertThat(nodes.fails(4, 1, "init", "--wait=0s")).contains("needs all seeds");
            CompletableFuture<Void> second = nodes.launchWaiting(flags, 2);
            awaitRefusal(1, "flotilla-kv init"); // the failed init has not lasted

            assertThat(nodes.succeeds(2, "init")).contains("is ready");
            CompletableFuture.allOf(first, second).join();
            nodes.succeeds(2, "put", "a", "1");
            assertThat(nodes.succeeds(1, "init")).contains("nothing was changed");
            nodes.start(flags, 3);

            nodes.wipe(1);
            nodes.wipe(2);
            CompletableFuture<Void> wiped = nodes.launchWaiting(flags, 1, 2);
            awaitRefusal(1, "flotilla-kv init");
            awaitRefusal(2, "flotilla-kv init");
            nodes.stop(3);
            nodes.succeeds(1, "init");
            wiped.join();
        }

        private void initialMembersNeedInitTogetherAndOnlyOnce() {
            String flags = nodes.members(1, 2) + FLAGS;
            CompletableFuture<Void> first = nodes.launchWaiting(flags, 1);
            CompletableFuture<Void> second = nodes.launchWaiting(flags, 2);
            assertThat(nodes.fails(2, 1, "init")).contains("[n2] to --endpoints");
            awaitRefusal(1, "flotilla-kv init");

            initOnly(1); // as an init that is interrupted
            first.join();
            nodes.succeeds(1, "init", endpoints(1, 2));
            second.join();
            nodes.succeeds(1, "put", "a", "1");
            nodes.stop(1, 2);
            nodes.start(flags, 1, 2);

            assertThat(nodes.succeeds(2, "get", "a")).isEqualTo("1");

            nodes.wipe(1);
            nodes.stop(2);
            nodes.launch(flags, 2);
            CompletableFuture<Void> wiped = nodes.launchWaiting(flags, 1);
            assertThat(nodes.fails(1, 1, "init", "--wait=20s", endpoints(1, 2))).contains("n2 has a cluster");
            assertThat(nodes.dataDir(1)).doesNotExist();

            nodes.stop(2);
            initOnly(1);
            wiped.join();
        }

        /** The node can close its port before it responds. */
        private void initOnly(int node) {
            var unused = catchThrowable(() -> nodes.send(node, "POST", "/raft/init"));
        }

        private void wipedSoleMemberAcknowledgesNothingAndInitSeesTheSurvivor() {
            String flags = nodes.members(1) + FLAGS;
            CompletableFuture<Void> started = nodes.launchWaiting(flags, 1);
            nodes.succeeds(1, "init");
            started.join();
            nodes.start("--join=" + nodes.http(1) + " --insecure", 2);

            nodes.wipe(1);
            CompletableFuture<Void> wiped = nodes.launchWaiting(flags, 1);
            awaitRefusal(1, "--join in place of --members");
            assertThat(nodes.fails(1, 1, "init", endpoints(1, 2))).contains("n2 has a cluster");
            assertThat(nodes.dataDir(1)).doesNotExist();

            nodes.stop(2);
            nodes.succeeds(1, "init");
            wiped.join();
        }

        private void awaitRefusal(int node, String reason) {
            TestNodes.await(
                    () -> assertThat(nodes.fails(4, node, "put", "a", "lost")).contains(reason));
        }

        private String endpoints(int one, int other) {
            return "--endpoints=" + nodes.http(one) + "," + nodes.http(other);
        }
    }
}

package io.flotilla.example.ondisk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.ondisk.node.DiskNode;
import io.flotilla.example.ondisk.node.ThreeNodes;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three whole nodes, asked over HTTP. */
@Tag("long")
@Tag("release")
class OnDiskTest {
    private static final List<Long> GROUPS = List.of(14_000L, 14_100L, 14_200L);
    private static final String ADA =
            "{\"AttrID\":1815,\"AttrName\":\"Ada\",\"Ages\":[36],\"Locations\":{},\"Timestamp\":0}";
    private static final String KEY = "/mraft/key?key=1815_Ada&hashKey=1815";

    private final HttpClient client = HttpClient.newHttpClient();

    @Test
    void attributesAreWrittenReadAndRemovedAtAnyNode(@TempDir Path directory) throws Exception {
        try (var nodes = new ThreeNodes<>(directory, GROUPS, settings -> OnDisk.start(settings, "127.0.0.1", 0))) {
            for (int id = 0; id < 6; id++) {
                String attribute = "{\"AttrID\":" + id + ",\"AttrName\":\"n\",\"Ages\":[" + id
                        + "],\"Locations\":{\"a\":\"b\"},\"Timestamp\":9}";
                String key = "/mraft/key?key=" + id + "_n&hashKey=" + id;

                assertThat(send(nodes.get(id % 3), "POST", "/mraft/key", attribute))
                        .isEqualTo("200 " + ok("\"OK\""));
                assertThat(send(nodes.get((id + 1) % 3), "GET", key, "")).isEqualTo("200 " + ok(attribute));
                assertThat(send(
                                nodes.get(id % 3),
                                "DELETE",
                                "/mraft/key",
                                "{\"AttrID\":" + id + ",\"AttrName\":\"n\"}"))
                        .isEqualTo("200 " + ok("\"OK\""));
                assertThat(send(nodes.get((id + 2) % 3), "GET", key, ""))
                        .startsWith("404 ")
                        .contains("not found: " + id + "_n");
            }
            refusesWhatCannotBe(nodes.get(0));
            assertThat(send(nodes.get(0), "GET", "/mraft/metrics", ""))
                    .containsPattern("clusterID[^0-9]+14000[^0-9]+total[^0-9]+[5-9][^0-9]+err[^0-9]+[1-9]")
                    .contains("{\\\"clusterID\\\":14100,\\\"total\\\":0,\\\"err\\\":0}");
            assertThat(send(nodes.get(1), "GET", "/mraft/info", ""))
                    .contains("\"ClusterID\":14200,\"NodeID\":10001,\"Nodes\":{\"10000\":\"127.0.0.1:")
                    .contains("\"LogInfo\":[{");
        }
    }

    private void refusesWhatCannotBe(OnDisk node) throws Exception {
        assertThat(send(node, "POST", "/mraft/key", "{\"AttrID\":1}"))
                .startsWith("400 ")
                .contains("AttrName is missing");
        assertThat(send(node, "POST", "/mraft/key", "{\"AttrID\":0,\"AttrName\":\"" + "n".repeat(510) + "\"}"))
                .startsWith("400 ")
                .contains("1 to 511 bytes, not 512");
        assertThat(send(node, "GET", "/mraft/key?hashKey=0&sync=true&key=" + "n".repeat(512), ""))
                .startsWith("400 ")
                .contains("1 to 511 bytes, not 512");
    }

    @Test
    void nodesJoinLeaveAndComeBack(@TempDir Path directory) throws Exception {
        Queue<DiskNode.Settings> founders = new ConcurrentLinkedQueue<>();
        ExecutorService starter = Executors.newSingleThreadExecutor();
        try (var nodes = new ThreeNodes<>(directory, GROUPS, settings -> {
            founders.add(settings);
            return OnDisk.start(settings, "127.0.0.1", 0);
        })) {
            OnDisk second = nodes.get(1);
            assertThat(send(second, "POST", "/mraft/key", ADA)).isEqualTo("200 " + ok("\"OK\""));
            String address = "127.0.0.1:" + freePort();
            String join = "/mraft/join?nodeID=10004&nodeAddr=" + address;

            // Asked for first, started afterwards. Nothing waits for it meanwhile.
            assertThat(send(second, "GET", join, "")).isEqualTo("202 " + ok("\"waits for node 10004\""));
            assertThat(send(second, "POST", "/mraft/key", ADA)).isEqualTo("200 " + ok("\"OK\""));
            assertThat(send(second, "GET", "/mraft/join?nodeID=10005&nodeAddr=127.0.0.1:1", ""))
                    .startsWith("409 ")
                    .contains("a membership change is pending for [node10004]");
            DiskNode.Settings first = settingsOf(10_000, founders);
            Map<Long, String> peers = new TreeMap<>(first.peers());
            peers.put(10_004L, address);
            var joining = new DiskNode.Settings("test", 10_004, peers, GROUPS, directory, false, true);
            try (OnDisk fourth =
                    starter.submit(() -> OnDisk.start(joining, "127.0.0.1", 0)).get(1, TimeUnit.MINUTES)) {
                awaitOk(second, join);
                assertThat(send(fourth, "GET", KEY, "")).isEqualTo("200 " + ok(ADA));
                assertThat(send(fourth, "GET", "/mraft/info", ""))
                        .contains("\"NodeID\":10004,")
                        .contains("\"10004\":\"" + address + "\"");

                // An initial member leaves, and may rejoin under its id.
                awaitOk(nodes.get(0), "/mraft/del?nodeID=10000");
                awaitOk(fourth, "/mraft/del?nodeID=10000");
                nodes.get(0).close();
                assertThat(send(fourth, "GET", "/mraft/info", "")).doesNotContain("\"10000\":");
                var returning = starter.submit(() -> OnDisk.start(first, "127.0.0.1", 0));
                awaitOk(
                        fourth,
                        "/mraft/join?nodeID=10000&nodeAddr=" + first.peers().get(10_000L));
                try (OnDisk back = returning.get(1, TimeUnit.MINUTES)) {
                    assertThat(send(back, "GET", KEY, "")).isEqualTo("200 " + ok(ADA));
                }
            }
        } finally {
            starter.shutdownNow();
        }
    }

    @Test
    void pendingRemovalIsCancelledAndRemovalsNeedAQuorum(@TempDir Path directory) throws Exception {
        try (var nodes =
                new ThreeNodes<>(directory, GROUPS, settings -> DiskNode.start(settings, AttributeMachine::new))) {
            DiskNode first = nodes.get(0);
            first.awaitLeaders();
            nodes.get(1).awaitLeaders();
            nodes.get(2).close();
            var retrying = Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsInstanceOf(FlotillaException.class);
            // This addition outlasts an election timeout, after which the leaders know that 10002 is down.
            String absent = "127.0.0.1:" + freePort();
            retrying.until(() -> !first.join(10_003, absent));
            retrying.until(() -> first.remove(10_003));
            retrying.until(() -> !first.remove(10_001));
            retrying.until(() -> first.join(10_001, first.addresses().getOrDefault(10_001L, "")));
            retrying.until(() -> first.remove(10_002));
            assertThat(first.info().groups())
                    .allSatisfy(group ->
                            assertThat(group.membership().voters().values()).containsExactly("node10000", "node10001"));

            // The local view says that 10002 is gone, but only a quorum can confirm that it was not added again.
            nodes.get(1).close();
            assertThatThrownBy(() -> first.remove(10_002)).isInstanceOf(FlotillaException.class);
        }
    }

    @Test
    void invalidMembershipChangesAreRefused(@TempDir Path directory) throws Exception {
        try (var nodes = new ThreeNodes<>(directory, GROUPS, settings -> OnDisk.start(settings, "127.0.0.1", 0))) {
            Map<String, String> refusals = Map.of(
                    "/mraft/join?nodeID=10001&nodeAddr=127.0.0.1:1",
                            "409 .*<node10001> conflict: it is a member already.*",
                    "/mraft/join?nodeID=9&nodeAddr=127.0.0.1:1", "400 .*nodeID must be a number within 10000.*",
                    "/mraft/join?nodeID=10003&nodeAddr=here", "400 .*here.*",
                    "/mraft/join?nodeID=10003", "400 .*nodeAddr is missing.*",
                    "/mraft/del?nodeID=10009", "404 .*<node10009> is unknown.*");
            for (var refusal : refusals.entrySet()) {
                assertThat(send(nodes.get(0), "GET", refusal.getKey(), "")).matches(refusal.getValue());
            }
        }
    }

    private static DiskNode.Settings settingsOf(long node, Queue<DiskNode.Settings> all) {
        return all.stream().filter(each -> each.nodeId() == node).findFirst().orElseThrow();
    }

    private static int freePort() throws IOException {
        return Ports.nonEphemeral(1).get(0);
    }

    private void awaitOk(OnDisk node, String change) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(send(node, "GET", change, "")).isEqualTo("200 " + ok("\"OK\"")));
    }

    private static String ok(String result) {
        return "{\"code\":0,\"msg\":\"\",\"result\":" + result + "}";
    }

    private String send(OnDisk node, String method, String target, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.port() + target))
                .method(method, BodyPublishers.ofString(body))
                .build();
        // A busy machine may change leaders at any time; everything here may be asked again.
        HttpResponse<String> answer = Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(
                        () -> client.send(request, BodyHandlers.ofString()),
                        each -> each.statusCode() < 503 && each.statusCode() != 429);
        return answer.statusCode() + " " + answer.body();
    }
}

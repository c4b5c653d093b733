package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import io.flotilla.example.kv.api.ClusterStatus;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Seeds, placement and the configuration, with whole nodes. */
@Tag("long")
@Tag("release")
class ScaleOutTest extends NodesTestBase {
    private void awaitReplicas(int asked, Integer... counts) {
        TestNodes.await(() -> {
            ClusterStatus status = nodes.status(asked);
            assertThat(status.nodes()).extracting(ClusterStatus.Node::replicas).containsExactlyInAnyOrder(counts);
            assertThat(status.moving() + status.plannedMoves()).isZero();
            assertThat(status.problems()).isEmpty();
        });
    }

    @Test
    void theSameFlagsBootstrapJoinReplaceAndFindTheClusterAgain() {
        String flags = nodes.seeds(1, 2, 3) + " --groups=4 --replicas=3";
        nodes.start(flags, 1, 2, 3, 4);
        nodes.fill(4, 50);
        awaitReplicas(1, 3, 3, 3, 3);
        TestNodes.await(() -> assertThat(nodes.status(2).nodes())
                .extracting(ClusterStatus.Node::leaders)
                .containsOnly(1));
        assertThat(nodes.result(4, "/raft/info").getAsJsonArray()).hasSize(3);
        nodes.wipe(1);
        nodes.start(flags, 1);
        awaitReplicas(1, 3, 3, 3, 3);
        nodes.assertFilled(1, 50);
        nodes.stop(1, 2, 3, 4);
        nodes.changeRaftAddresses();
        nodes.start(flags, 1, 2, 3, 4);
        awaitReplicas(4, 3, 3, 3, 3);
        IntStream.rangeClosed(1, 4).forEach(node -> nodes.assertFilled(node, 50));
        assertThat(nodes.succeeds(1, "remove", "n2")).contains("n2 was removed");
        awaitReplicas(1, 4, 4, 4);
        TestNodes.await(() -> assertThat(nodes.send(2, "GET", "/readyz")).contains("has removed this host"));
        assertThat(nodes.send(2, "GET", "/raft/key?key=k1&sync=false")).startsWith("503");
        assertThat(nodes.send(1, "DELETE", "/raft/del?host=n3"))
                .startsWith("409")
                .contains("only 2 hosts would remain");
    }

    @Test
    void aClusterGrownWithJoinFindsItselfAfterAllAddressesChange() {
        String join = "--join=" + nodes.http(1);
        nodes.start(nodes.members(1) + " --groups=1", 1);
        nodes.start(join, 2);
        nodes.start(join, 3);
        nodes.fill(1, 5);
        nodes.stop(1, 2, 3);
        nodes.changeRaftAddresses();
        nodes.launch(nodes.members(1), 1);
        nodes.start(join, 2, 3);
        nodes.assertFilled(3, 5);
    }

    @Test
    void wipedNodeIsReadyOnlyOnceItVotesAgain() {
        String flags = nodes.seeds(1, 2, 3) + " --groups=8 --replicas=3";
        nodes.start(flags, 1, 2, 3);
        nodes.fill(1, 50);
        nodes.wipe(2);

        nodes.start(flags, 2);
        nodes.stop(3);

        TestNodes.await(() -> nodes.fill(1, 60));
    }

    @Test
    void wipedSeedsWaitForTheSeedThatKeepsItsData() {
        String flags = nodes.seeds(1, 2, 3);
        nodes.start(flags + " --groups=2", 1, 2, 3);
        nodes.stop(1, 2, 3);
        nodes.wipe(1);
        nodes.wipe(2);
        CompletableFuture<?> waiting =
                CompletableFuture.runAsync(() -> nodes.launch(flags, 1, 2), task -> new Thread(task).start());
        Awaitility.await()
                .atMost(TestNodes.TIMEOUT)
                .ignoreExceptions()
                .until(() -> nodes.send(1, "GET", "/readyz").contains("a new cluster needs all seeds"));
        assertThat(nodes.send(1, "GET", "/healthz")).startsWith("200");
        nodes.launch(flags, 3);
        waiting.join();
        assertThat(nodes.send(1, "GET", "/raft/seed")).contains("\"groups\":2", "\"initial\":{}");
        assertThat(nodes.result(1, "/raft/info").getAsJsonArray()).isEmpty();
    }

    @Test
    void leadersMoveToThePreferredZone() {
        nodes.start(nodes.members(1, 2, 3) + " --groups=4 --zone=z# --leader.zone=z2", 1, 2, 3);
        TestNodes.await(() -> assertThat(nodes.send(1, "GET", "/raft/groups").split("\"leader\":\"n2\"", -1))
                .hasSize(4 + 1));
    }

    @Test
    void existingClusterAdoptsAReplicationFactorWithZonesAndPins() {
        nodes.start(nodes.members(1, 2, 3, 4) + " --groups=4 --zone=z# --request.timeout=3s", 1, 2, 3, 4);
        nodes.fill(1, 40);
        nodes.wipe(1);
        nodes.start("--zone=z1 --join=" + nodes.http(2), 1); // it becomes the initial member of the metadata group
        awaitReplicas(2, 4, 4, 4, 4);
        assertThat(nodes.send(2, "GET", "/raft/config")).contains("\"version\":0", "\"replicas\":0", "\"zone\":\"z3\"");
        String document =
                "{\"version\":0,\"replicas\":2,\"nodes\":{\"n1\":{\"zone\":\"a\"},\"n2\":{\"zone\":\"a\"},\"n3\":{\"zone\":\"b\"},\"n4\":{\"zone\":\"b\"}}}";
        // A plan omits a group that is moving or between two leaders, as it can be after the join.
        String edited = "\ufeff" + document.replace(",", ",\r\n");
        TestNodes.await(() -> assertThat(nodes.send(2, "PUT", "/raft/config?dryRun=true", edited))
                .startsWith("200")
                .contains("4 moves planned; nothing was changed"));
        Map.of(
                        "{\"version\":0,\"replicas\":5}",
                        "only 4 hosts",
                        "{\"version\":0,\"pins\":{\"9\":[\"n1\"]}}",
                        "pinned group 9",
                        "{\"version\":0,\"pins\":{\"1\":[\"n7\"]}}",
                        "n7",
                        "{\"version\":0,\"nodes\":{\"n9\":{}}}",
                        "not a member",
                        "{\"version\":0,\"replica\":3}",
                        "unknown field",
                        "{\"replicas\":3}",
                        "version is missing",
                        "{\"version\":0,\"groups\":9}",
                        "cannot be changed")
                .forEach((invalid, cause) -> assertThat(nodes.send(3, "PUT", "/raft/config", invalid))
                        .startsWith("400")
                        .contains(cause, "not_applied"));
        List<CompletableFuture<String>> racing = Stream.of(2, 4)
                .map(node -> CompletableFuture.supplyAsync(
                        () -> nodes.send(node, "PUT", "/raft/config", document), task -> new Thread(task).start()))
                .toList();
        assertThat(racing.stream().map(answer -> answer.join().substring(0, 3)))
                .as(() -> racing.stream().map(CompletableFuture::join).toList().toString())
                .containsExactlyInAnyOrder("200", "409");
        awaitReplicas(3, 2, 2, 2, 2);
        assertThat(nodes.send(1, "GET", "/readyz")).startsWith("200");
        for (ClusterStatus.Group group :
                new Gson().fromJson(nodes.result(3, "/raft/groups"), ClusterStatus.Group[].class)) {
            assertThat(group.replicas())
                    .extracting(replica -> replica.node().compareTo("n3") < 0)
                    .containsExactlyInAnyOrder(true, false);
        }
        nodes.configure(1, "\"pins\":{\"0\":[\"n4\"],\"1\":[\"n4\"],\"2\":[\"n4\"],\"3\":[\"n4\"]}");
        awaitReplicas(3, 0, 0, 0, 4);
        nodes.assertFilled(1, 40);
        assertThat(nodes.send(1, "GET", "/raft/key?key=k7&raw=true")).isEqualTo("200 7");
        nodes.stop(4);
        assertThat(nodes.send(1, "GET", "/raft/keys")).as("no silent subset").matches("50[34] .*");
        assertThat(nodes.cli(1, "status").out()).contains("node n4 is down", "4 of 4 groups have no leader", "to do:");
    }

    @Test
    void noRequestFailsWhileReplicasMove() {
        nodes.start(nodes.members(1, 2, 3, 4) + " --groups=8 --replicas=2", 1, 2, 3, 4);
        AtomicBoolean moving = new AtomicBoolean(true);
        Queue<String> failures = new ConcurrentLinkedQueue<>();
        List<CompletableFuture<Void>> clients = IntStream.range(0, 8)
                .mapToObj(client -> CompletableFuture.runAsync(
                        () -> {
                            int node = 1 + client % 4;
                            for (int i = 0; moving.get(); i++) {
                                String key = "/raft/key?key=" + client + "-" + i % 16;
                                String put = nodes.send(node, "POST", key + "&val=" + i);
                                String get = nodes.send(node, "GET", key + "&sync=true&raw=true");
                                if (!put.startsWith("200") || !get.equals("200 " + i)) {
                                    failures.add(put + ", then " + get);
                                }
                            }
                        },
                        task -> new Thread(task).start()))
                .toList();
        try {
            for (int round = 0; round < 6; round++) {
                boolean low = round % 2 == 0;
                nodes.configure(
                        1,
                        IntStream.range(0, 8)
                                .mapToObj(group -> "\"" + group + "\":" + (low ? "[\"n1\",\"n2\"]" : "[\"n3\",\"n4\"]"))
                                .collect(Collectors.joining(",", "\"pins\":{", "}")));
                TestNodes.await(() -> assertThat(nodes.status(1).nodes())
                        .extracting(ClusterStatus.Node::replicas)
                        .isEqualTo(low ? List.of(8, 8, 0, 0) : List.of(0, 0, 8, 8)));
            }
        } finally {
            moving.set(false);
        }
        clients.forEach(CompletableFuture::join);
        assertThat(failures).isEmpty();
    }
}

package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.node.JoinException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import org.agrona.IoUtil;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whole nodes in this process: hosts join a deployment, leave it, and come back without their disk. */
@Tag("long")
@Tag("release")
class MembersTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private final Map<String, KvNode> nodes = new TreeMap<>();
    private List<Integer> ports = List.of();

    @BeforeEach
    void choosePorts() throws Exception {
        ports = Ports.nonEphemeral(6);
    }

    @AfterEach
    void stopAll() {
        nodes.values().forEach(KvNode::close);
    }

    @Test
    void hostsJoinLeaveAndAreReplaced() throws Exception {
        found(3);
        assertThat(send("n1", "POST", "/raft/key?key=a&val=1")).startsWith("200");

        // By itself.
        start("n4", "--join=" + httpOf("n2"), "--host.address=" + addressOf(4));
        awaitReady("n4");
        assertThat(send("n4", "GET", "/raft/key?key=a&raw=true&sync=true")).isEqualTo("200 1");
        assertThat(send("n3", "POST", "/raft/join?addr=" + addressOf(4))).isEqualTo("200 " + ok("OK"));
        assertThat(send("n1", "GET", "/raft/info"))
                .contains("{\"ReplicaId\":4,\"Host\":\"n4\",\"Address\":\"" + addressOf(4) + "\",\"Role\":\"voter\",");

        // Later it needs its directory alone.
        stop("n4");
        start("n4");
        awaitReady("n4");

        // A removed host reports its removal, causes no disruption, and may rejoin.
        awaitAnswer("n2", "DELETE", "/raft/del?host=n1", "200 " + ok("OK"));
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> send("n1", "GET", "/readyz").contains("3 of 3 groups have removed this host"));
        assertThat(send("n1", "GET", "/readyz")).startsWith("503");
        assertThat(send("n1", "GET", "/raft/key?key=a&sync=false")).startsWith("503");
        assertThat(send("n2", "POST", "/raft/key?key=a&val=2")).startsWith("200");
        stop("n1");
        start("n1");
        assertThat(send("n1", "GET", "/readyz")).startsWith("503").contains("has not added this host as a member yet");
        awaitAnswer("n2", "POST", "/raft/join?host=n1&addr=" + addressOf(1), "200 " + ok("OK"));
        awaitReady("n1");
        assertThat(send("n1", "GET", "/raft/key?key=a&raw=true&sync=true")).isEqualTo("200 2");

        // A host that has lost its disk.
        stop("n2");
        IoUtil.delete(directory.resolve("n2").toFile(), false);
        start("n2", "--members=" + founders(3));
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> send("n2", "GET", "/readyz").contains("start with --join="));
        stop("n2");
        IoUtil.delete(directory.resolve("n2").toFile(), false);
        start("n2", "--join=" + httpOf("n3"), "--host.address=" + addressOf(2));
        awaitReady("n2");
        assertThat(send("n2", "GET", "/raft/key?key=a&raw=true&sync=true")).isEqualTo("200 2");
    }

    @Test
    void hostThatIsNotThereBlocksNothingAndIsWithdrawn() throws Exception {
        found(1);
        String join = "/raft/join?host=n4&addr=" + addressOf(4);

        assertThat(send("n1", "POST", "/raft/join?addr=" + addressOf(4)))
                .startsWith("409")
                .contains("add host=ID");
        assertThat(send("n1", "POST", join)).startsWith("202").contains("\"result\":\"waits for n4\"");
        awaitText("n1", "POST", join, "cannot proceed until n4 is connected", "n4, which reports no replica");
        assertThat(send("n1", "POST", "/raft/key?key=a&val=1")).startsWith("200");
        assertThat(send("n1", "POST", "/raft/join?host=n5&addr=" + addressOf(5)))
                .startsWith("409")
                .contains("[add n4]", "POST /raft/cancel");
        awaitAnswer("n1", "DELETE", "/raft/del?addr=" + addressOf(4), "200 " + ok("OK"));
        assertThat(send("n1", "GET", "/raft/info")).doesNotContain("n4");

        assertThat(send("n1", "POST", join)).startsWith("202");
        awaitAnswer("n1", "POST", "/raft/cancel", "200 " + ok("OK"));
        assertThat(send("n1", "GET", "/raft/info")).doesNotContain("n4");

        // Asked for first, started afterwards.
        assertThat(send("n1", "POST", join)).startsWith("202").contains("\"result\":\"waits for n4\"");
        start("n4", "--join=" + httpOf("n1"), "--host.address=" + addressOf(4));
        awaitReady("n4");
        awaitAnswer("n1", "POST", join, "200 " + ok("OK"));
    }

    @Test
    void nodeThatHasMovedIsFoundAgain() throws Exception {
        found(3);
        stop("n3");
        start("n3", "--host.address=" + addressOf(4));
        awaitReady("n3");
        String moved = "\"Host\":\"n3\",\"Address\":\"" + addressOf(4) + "\"";
        for (String other : List.of("n1", "n2")) {
            Awaitility.await()
                    .atMost(PATIENCE)
                    .until(() -> send(other, "GET", "/raft/info").contains(moved));
        }
        stop("n1");
        Awaitility.await("two of three are enough")
                .atMost(PATIENCE)
                .until(() -> send("n2", "POST", "/raft/key?key=a&val=1").startsWith("200"));
    }

    @Test
    void joinIsRefusedOnABootstrappedDirectory() throws Exception {
        found(1);
        stop("n1");
        String[] join = {"--join=" + addressOf(2), "--host.address=" + addressOf(1)};
        assertThatThrownBy(() -> start("n1", join)).hasMessageContainingAll("join cannot be used", "new data.dir");
        Files.delete(directory.resolve("n1/node.properties")); // as written by the first release
        assertThatThrownBy(() -> start("n1", join)).hasMessageContaining("join cannot be used");
    }

    @Test
    void joinedNodeRestartsOnlyInItsOwnCluster() throws Exception {
        found(1);
        String[] join = {"--join=" + httpOf("n1"), "--host.address=" + addressOf(2)};
        start("n2", join);
        awaitReady("n2");
        Awaitility.await().atMost(PATIENCE).until(() -> config("n2", "n2").hasJoined());
        stop("n2");
        start("n3", "--members=n3=" + addressOf(3));
        awaitReady("n3");
        assertThatThrownBy(() -> start("n2", "--join=" + httpOf("n3")))
                .hasMessageContaining("n2 is not a member of the cluster at");
        assertThatThrownBy(() -> start("n2", "--members=n2=" + addressOf(2)))
                .hasMessageContaining("members cannot be used");
        start("n2", join);
        awaitReady("n2");

        stop("n2");
        stop("n1");
        start("n2", join);
        start("n1");
        awaitReady("n2");
    }

    @Test
    void joinWaitsForItsTargetToStart() throws Exception {
        KvConfig joining = config("n2", "n2", "--join=" + addressOf(6), "--host.address=" + addressOf(2));
        FutureTask<KvNode> second = new FutureTask<>(() -> KvNode.start(joining));
        Thread starter = new Thread(second, "start-n2");
        starter.start();
        Awaitility.await("the pause after a failed attempt")
                .atMost(PATIENCE)
                .until(() -> starter.getState() == Thread.State.TIMED_WAITING);
        List<String> first = List.of(
                "--host.id=n1",
                "--members=" + founders(1),
                "--http.port=" + ports.get(5),
                "--data.dir=" + directory.resolve("n1"));
        nodes.put("n1", KvNode.start(KvConfigReader.read(first)));
        nodes.put("n2", second.get());
        awaitReady("n2");
    }

    @Test
    void pendingRemovalIsCancelled() throws Exception {
        removeSecondWhileThirdIsDown();
        awaitAnswer("n2", "POST", "/raft/cancel", "200 " + ok("OK"));
        awaitAnswer("n1", "DELETE", "/raft/del?host=n3", "200 " + ok("OK"));
        assertThat(send("n1", "GET", "/raft/members")).contains("n1", "n2").doesNotContain("n3");
        awaitReady("n2");
    }

    @Test
    void pendingRemovalDoesNotBlockRemovingTheDeadNode() throws Exception {
        removeSecondWhileThirdIsDown();
        awaitAnswer("n1", "DELETE", "/raft/del?host=n3", "200 " + ok("OK"));
        assertThat(send("n1", "GET", "/raft/members")).contains("n1").doesNotContain("n2", "n3");
    }

    @Test
    void nodeWithAStaleMembershipDoesNotConfirmARemoval() throws Exception {
        found(3);
        awaitAnswer("n1", "DELETE", "/raft/del?host=n3", "200 " + ok("OK"));
        awaitText("n3", "GET", "/readyz", "3 of 3 groups have removed this host");
        start("n4", "--join=" + httpOf("n1"), "--host.address=" + addressOf(4));
        awaitReady("n4");
        stop("n2"); // misses that n3 is added again
        awaitAnswer("n1", "POST", "/raft/join?host=n3&addr=" + addressOf(3), "200 " + ok("OK"));
        awaitReady("n3");
        List.of("n1", "n3", "n4").forEach(this::stop);
        start("n2");
        awaitText("n2", "DELETE", "/raft/del?host=n3", "503 ", "cannot confirm the membership");

        start("n1");
        start("n3");
        awaitAnswer("n2", "DELETE", "/raft/del?host=n4", "200 " + ok("OK"));
        assertThat(send("n2", "GET", "/raft/members")).contains("n1", "n2", "n3");
    }

    @Test
    void wipedFirstNodeIsDisabledUntilItRejoins() throws Exception {
        found(1);
        for (int i = 2; i <= 3; i++) {
            start("n" + i, "--join=" + httpOf("n1"), "--host.address=" + addressOf(i));
            awaitReady("n" + i);
        }
        awaitAnswer("n1", "POST", "/raft/key?key=a&val=1", "200 " + ok("OK"));
        stop("n1");
        IoUtil.delete(directory.resolve("n1").toFile(), false);
        start("n1", "--members=" + founders(1));
        assertDisabled("n1");

        List.of("n1", "n2", "n3").forEach(this::stop); // no peer can tell n1 a second time
        start("n1", "--members=" + founders(1));
        assertDisabled("n1");

        stop("n1");
        IoUtil.delete(directory.resolve("n1").toFile(), false);
        start("n2");
        start("n3");
        start("n1", "--join=" + httpOf("n2"), "--host.address=" + addressOf(1));
        awaitReady("n1");
        awaitAnswer("n1", "GET", "/raft/key?key=a&raw=true&sync=true", "200 1");
    }

    @Test
    void requestsThatConflictWithTheMembershipAreRefused() throws Exception {
        found(1);

        assertThat(send("n1", "DELETE", "/raft/del?host=n1")).startsWith("409").contains("last voter");
        assertThat(send("n1", "DELETE", "/raft/del?host=n9")).startsWith("404").contains("no host is known as n9");
        assertThat(send("n1", "POST", "/raft/join?host=n1&addr=" + addressOf(1)))
                .isEqualTo("200 " + ok("OK"));
        assertThat(send("n1", "POST", "/raft/join?host=n1&addr=" + addressOf(2)))
                .startsWith("409")
                .contains("needs another host.id");
        assertThat(send("n1", "POST", "/raft/join?host=n2&addr=" + addressOf(1)))
                .startsWith("409")
                .contains("is the address of n1");

        String own = "--host.address=" + addressOf(2);
        assertRefused("n2", "no HTTP response from", "--join=127.0.0.1:" + ports.get(5), own);
        assertRefused("n2", "--deployment is \"other\"", "--join=" + httpOf("n1"), own, "--deployment=other");
        assertRefused("n2", "has 3 groups", "--join=" + httpOf("n1"), own, "--groups=4");
        assertRefused("n1", "give this host another host.id", "--join=" + httpOf("n1"), own);
        assertRefused("n2", "already used by member n1", "--join=" + httpOf("n1"), "--host.address=" + addressOf(1));
    }

    /** Leaves the removal of n2 pending, because n1 and the stopped n3 would have no quorum. */
    private void removeSecondWhileThirdIsDown() throws Exception {
        found(3);
        // After a restart, no leader can still count n3 as recently alive.
        List.of("n3", "n2", "n1").forEach(this::stop);
        start("n1");
        start("n2");
        awaitText(
                "n1",
                "DELETE",
                "/raft/del?host=n2",
                "\"n2 is leaving\"",
                "hosts: [n3]",
                "until a majority of [n1, n3] is connected",
                "POST /raft/cancel");
    }

    private void awaitText(String id, String method, String target, String... parts) {
        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(send(id, method, target)).contains(parts));
    }

    private void assertDisabled(String id) throws Exception {
        awaitText(id, "GET", "/readyz", "503 ", "move its data directory aside and start with --join=");
        assertThat(send(id, "GET", "/raft/key?key=a&sync=false")).startsWith("503");
        assertThat(send(id, "GET", "/raft/key?key=a&sync=true")).startsWith("503");
        assertThat(send(id, "POST", "/raft/key?key=a&val=2")).startsWith("503");
        assertThat(send(id, "GET", "/raft/members")).startsWith("503");
    }

    private void assertRefused(String id, String words, String... settings) {
        assertThatThrownBy(() -> KvNode.start(config(id, "refused", settings), Duration.ZERO)
                        .close())
                .isInstanceOf(JoinException.class)
                .hasMessageContaining(words);
        assertThat(directory.resolve("refused")).doesNotExist();
    }

    private void found(int count) throws Exception {
        for (int i = 1; i <= count; i++) {
            start("n" + i, "--members=" + founders(count));
        }
        for (int i = 1; i <= count; i++) {
            awaitReady("n" + i);
        }
    }

    private String founders(int count) {
        List<String> members = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            members.add("n" + i + "=" + addressOf(i));
        }
        return String.join(",", members);
    }

    private void start(String id, String... settings) throws Exception {
        nodes.put(id, KvNode.start(config(id, id, settings)));
    }

    /** Without settings, a node is given only its directory. */
    private KvConfig config(String id, String name, String... settings) throws KvConfigException {
        List<String> arguments = new ArrayList<>(List.of("--data.dir=" + directory.resolve(name)));
        if (settings.length > 0) {
            arguments.addAll(List.of("--host.id=" + id, "--http.port=0"));
            arguments.addAll(List.of(settings));
        }
        return KvConfigReader.read(arguments);
    }

    private void stop(String id) {
        KvNode node = nodes.remove(id);
        if (node != null) {
            node.close();
        }
    }

    private String addressOf(int number) {
        return "127.0.0.1:" + ports.get(number - 1);
    }

    private String httpOf(String id) {
        return "127.0.0.1:" + node(id).httpPort();
    }

    private KvNode node(String id) {
        KvNode node = nodes.get(id);
        assertThat(node).as(id).isNotNull();
        return node;
    }

    private static String ok(String result) {
        return "{\"code\":0,\"msg\":\"\",\"result\":\"" + result + "\"}";
    }

    private void awaitReady(String id) {
        awaitAnswer(id, "GET", "/readyz", "200 " + ok("OK"));
    }

    private void awaitAnswer(String id, String method, String target, String answer) {
        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(() -> assertThat(send(id, method, target)).isEqualTo(answer));
    }

    private String send(String id, String method, String target) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + httpOf(id) + target))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString(UTF_8));
        return answer.statusCode() + " " + answer.body();
    }
}

package io.flotilla.example.kv.network;

import static io.flotilla.example.kv.network.Namespaces.address;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.kv.KvNode;
import io.flotilla.example.kv.Programs;
import io.flotilla.history.HistoryReader;
import io.flotilla.history.LinearizabilityChecker;
import io.flotilla.transport.TransportLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes and a client on real TCP stacks. The cluster must serve during each fault, and stay linearizable. */
@Tag("long")
@Tag("release")
class NetworkFaultsTest {
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final int CLIENT = 4;
    private static final int PEER_PORT = 23_500;
    private static final int HTTP_PORT = 23_501;
    private static final int THRIFT_PORT = 23_502;
    /** The writes that must succeed in each phase. */
    private static final int WRITES = 150;

    private static final Pattern NO_PROGRESS = Pattern.compile("has reported no progress for (\\d+) ms");

    private final String curl = Programs.require("curl");
    private final Namespaces network = new Namespaces();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    void clusterServesThroughForgottenConnectionsPacketLossAndACutLink() throws Exception {
        try (network) {
            network.create(CLIENT);
            for (int node : NODES) {
                network.start(node, nodeCommand(node), log(node));
            }
            List<String> init = ChildJvm.command(KvNode.class, "-Xmx128m");
            init.addAll(List.of("init", "--endpoints=" + address(1) + ":" + HTTP_PORT));
            assertThat(network.start(CLIENT, init, directory.resolve("init.log"))
                            .waitFor())
                    .isZero();
            awaitFullService();
            Process workload = network.start(CLIENT, workloadCommand(), log(CLIENT));
            awaitWrites();

            forgetConnectionsBetweenNodes();
            forgetConnectionsOfTheClient();
            network.heal();

            NODES.forEach(node -> network.losePackets(node, 10));
            awaitWrites();
            network.heal();
            awaitFullService();

            cutLink();
            network.heal();
            awaitFullService();
            awaitWrites();

            workload.getOutputStream().close();
            assertThat(workload.waitFor()).as(Files.readString(log(CLIENT))).isZero();
        }
        try (InputStream in = Files.newInputStream(history())) {
            LinearizabilityChecker.Verdict verdict = new LinearizabilityChecker().check(HistoryReader.read(in));
            assertThat(verdict.explanation()).isNull();
            assertThat(verdict.undecided()).isZero();
        }
    }

    /** Both directions are lost, so only the missing TCP acknowledgements show that the peer is not just paused. */
    private void forgetConnectionsBetweenNodes() throws IOException {
        int[] logged = {
            Files.readString(log(1)).length(), Files.readString(log(2)).length()
        };
        List<String> out = network.forget(1, 2, PEER_PORT);
        List<String> back = network.forget(2, 1, PEER_PORT);
        awaitNewConnection(1, 2, PEER_PORT, out);
        awaitNewConnection(2, 1, PEER_PORT, back);
        String lines = Files.readString(log(1)).substring(logged[0])
                + Files.readString(log(2)).substring(logged[1]);
        assertThat(NO_PROGRESS.matcher(lines).results().map(found -> Integer.parseInt(found.group(1))))
                .as("the progress timeout ends the connections, not the frame timeout: %s", lines)
                .isNotEmpty()
                .allMatch(silentMs -> silentMs < TransportLimits.DEFAULT.frameTimeoutMs());
        awaitFullService();
        awaitWrites();
    }

    private void forgetConnectionsOfTheClient() throws IOException {
        NODES.forEach(node -> await(
                () -> assertThat(network.connections(CLIENT, node, THRIFT_PORT)).isNotEmpty()));
        List<List<String>> forgotten = NODES.stream()
                .map(node -> network.forget(CLIENT, node, THRIFT_PORT))
                .toList();
        NODES.forEach(node -> awaitNewConnection(CLIENT, node, THRIFT_PORT, forgotten.get(node - 1)));
        awaitWrites();
    }

    /** Every group still has a majority, because node 3 reaches both others. */
    private void cutLink() throws IOException {
        network.cut(1, 2);
        await(() -> assertThat(network.connections(1, 2, PEER_PORT)).isEmpty());
        await(() -> assertThat(network.connections(2, 1, PEER_PORT)).isEmpty());
        awaitWrites();
    }

    private void awaitNewConnection(int from, int to, int port, List<String> forgotten) {
        assertThat(forgotten).isNotEmpty();
        await(() ->
                assertThat(network.connections(from, to, port)).isNotEmpty().doesNotContainAnyElementsOf(forgotten));
    }

    /** Waits until every node is ready, is connected to the others, and takes a write. */
    private void awaitFullService() {
        for (int node : NODES) {
            await(() -> {
                assertThat(httpStatus(node, "/readyz", "--get")).isEqualTo("200");
                assertThat(httpStatus(node, "/raft/key", "-dkey=probe&val=1")).isEqualTo("200");
                NODES.stream()
                        .filter(peer -> peer != node)
                        .forEach(peer -> assertThat(network.connections(node, peer, PEER_PORT))
                                .hasSize(1));
            });
        }
    }

    /** Waits for further successful writes, which must include every key. */
    private void awaitWrites() throws IOException {
        int before = writtenKeys().size();
        await(() -> {
            List<String> all = writtenKeys();
            List<String> since = all.subList(before, all.size());
            assertThat(since).hasSizeGreaterThanOrEqualTo(WRITES);
            assertThat(since.stream().distinct()).hasSize(Workload.KEYS);
        });
    }

    private List<String> writtenKeys() throws IOException {
        String text = Files.exists(history()) ? Files.readString(history()) : "";
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .filter(event ->
                        field(event, "type").equals("ok") && field(event, "f").equals("write"))
                .map(event -> field(event, "key"))
                .toList();
    }

    private static String field(JsonObject event, String name) {
        return event.get(name).getAsString();
    }

    private String httpStatus(int node, String path, String option) {
        String url = "http://" + address(node) + ":" + HTTP_PORT + path;
        return network.run(
                CLIENT, curl, "-q", "-s", "--noproxy", "*", "-m5", "-o/dev/null", "-w%{http_code}", option, url);
    }

    private void await(ThrowingRunnable assertion) {
        Awaitility.await("a condition; the logs are in " + directory)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(250))
                .ignoreException(IllegalStateException.class) // curl cannot connect yet
                .untilAsserted(assertion);
    }

    private List<String> nodeCommand(int node) {
        List<String> command = ChildJvm.command(KvNode.class, "-Xmx256m");
        command.addAll(List.of(
                "--host.id=n" + node,
                "--host.address=" + address(node) + ":" + PEER_PORT,
                "--http.port=" + HTTP_PORT,
                "--thrift.port=" + THRIFT_PORT,
                "--join="
                        + NODES.stream()
                                .map(each -> address(each) + ":" + HTTP_PORT)
                                .collect(Collectors.joining(",")),
                "--bootstrap.expect=3",
                "--groups=8",
                "--insecure",
                "--data.dir=" + directory.resolve("data" + node)));
        return command;
    }

    private List<String> workloadCommand() {
        List<String> command = ChildJvm.command(Workload.class, "-Xmx128m");
        command.add(history().toString());
        NODES.forEach(node -> command.add(address(node) + ":" + THRIFT_PORT));
        return command;
    }

    private Path log(int host) {
        return directory.resolve("host" + host + ".log");
    }

    private Path history() {
        return directory.resolve("history.jsonl");
    }
}

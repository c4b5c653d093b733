package io.flotilla.example.kv.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.api.KeyGroups;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes with 256 MB of heap each handle four times that much data, also when one of them has to catch up. */
@Tag("long")
@Tag("release")
class SmallHeapTest {
    private static final int NODES = 3;
    private static final int VALUE_BYTES = 1_000_000;
    private static final int PATIENCE_SECONDS = 180;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private final List<NodeProcess> nodes = new ArrayList<>();

    private interface Call {
        NodeClient.Reply send() throws IOException;
    }

    private void start(int groups) throws IOException {
        List<Integer> ports = Ports.nonEphemeral(2 * NODES);
        String members = IntStream.range(0, NODES)
                .mapToObj(i -> "n" + i + "=127.0.0.1:" + ports.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < NODES; i++) {
            NodeProcess node = new NodeProcess("n" + i, ports.get(NODES + i), ports.get(i), directory, members, groups);
            node.command().replaceAll(argument -> argument.startsWith("-Xmx") ? "-Xmx256m" : argument);
            node.command().add(1, "-XX:+ExitOnOutOfMemoryError");
            nodes.add(node);
            node.start();
        }
        for (NodeProcess node : nodes) {
            node.awaitReady(PATIENCE_SECONDS);
        }
    }

    @AfterEach
    void stopNodes() {
        nodes.forEach(NodeProcess::end);
    }

    private static String keyIn(int group, int groups) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(key -> KeyGroups.groupOf(key.getBytes(UTF_8), groups) == group)
                .findFirst()
                .orElseThrow();
    }

    private static byte[] value(int group) {
        byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) ('a' + group % 26));
        return value;
    }

    /** Repeats a call that fails, for example during an election. */
    private static NodeClient.Reply succeed(Call call) throws IOException {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        NodeClient.Reply reply = call.send();
        while (reply.status() != 200) {
            assertThat(reply.status()).as(reply.text()).isGreaterThanOrEqualTo(429);
            assertThat(System.nanoTime() - deadlineNs).as(reply.text()).isNegative();
            reply = call.send();
        }
        return reply;
    }

    private NodeClient client(int node) {
        return new NodeClient(nodes.get(node).httpPort(), PATIENCE_SECONDS * 1000);
    }

    private void restartLastNode() throws IOException {
        nodes.get(2).start();
        nodes.get(2).awaitReady(PATIENCE_SECONDS);
    }

    private void stopLastNode() {
        nodes.get(2).kill();
    }

    @Test
    void nodeCatchesUpWithALargeValueInEachOfManyGroups() throws IOException {
        int groups = 1024;
        start(groups);
        stopLastNode();
        try (NodeClient client = client(0)) {
            for (int group = 0; group < groups; group++) {
                String key = keyIn(group, groups);
                byte[] value = value(group);
                succeed(() -> client.put(key, value));
            }
        }

        restartLastNode();

        try (NodeClient client = client(2)) {
            for (int group = 0; group < groups; group++) {
                String key = keyIn(group, groups);
                assertThat(succeed(() -> client.get(key)).body()).isEqualTo(value(group));
            }
        }
        assertThat(nodes).allMatch(NodeProcess::isAlive);
    }

    @Test
    void nodeCatchesUpWithManyCommandsThatHaveLargeResults() throws IOException {
        start(1);
        try (NodeClient client = client(0)) {
            succeed(() -> client.put("large", value(0)));
            stopLastNode();
            String batch = "{\"ops\":[{\"put\":\"small\",\"val\":\"1\"},{\"get\":\"large\"}]}";
            for (int i = 0; i < 300; i++) {
                succeed(() -> client.json("POST", "/raft/batch", batch));
            }
        }

        restartLastNode();

        try (NodeClient client = client(2)) {
            assertThat(succeed(() -> client.get("small")).text()).isEqualTo("1");
        }
        assertThat(nodes).allMatch(NodeProcess::isAlive);
    }
}

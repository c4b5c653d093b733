package io.flotilla.example.kv.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.flotilla.example.infrastructure.Link;
import io.flotilla.example.infrastructure.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The readiness of n4, which forwards to the one group on n1 to n3. The nodes are processes, with a proxy on each link.
 */
@Tag("long")
@Tag("release")
class ForwardingReadinessTest {
    private static final List<String> IDS = List.of("n1", "n2", "n3", "n4");
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private final List<NodeProcess> nodes = new ArrayList<>();

    /** By the ids of both ends, such as "n4>n1". */
    private final Map<String, Link> links = new TreeMap<>();

    @BeforeEach
    void startNodes() throws IOException {
        List<Integer> ports = Ports.nonEphemeral(2 * IDS.size());
        for (int from = 0; from < IDS.size(); from++) {
            StringJoiner members = new StringJoiner(",");
            for (int to = 0; to < IDS.size(); to++) {
                Link link = Link.to(ports.get(to));
                links.put(IDS.get(from) + ">" + IDS.get(to), link);
                members.add(IDS.get(to) + "=127.0.0.1:" + (to == from ? ports.get(to) : link.port()));
            }
            nodes.add(new NodeProcess(
                            IDS.get(from),
                            ports.get(IDS.size() + from),
                            ports.get(from),
                            directory,
                            members.toString(),
                            1)
                    .unadvertised()
                    .with("--request.timeout=2s", "--replicas=3"));
        }
        for (NodeProcess node : nodes) {
            node.start();
        }
        await().untilAsserted(() -> {
            try (NodeClient client = client("n1")) {
                client.configure("\"pins\":{\"0\":[\"n1\",\"n2\",\"n3\"]}");
            }
        });
        await().until(() -> {
            JsonArray replicas = group().getAsJsonArray("replicas");
            return replicas.size() == 3 && !replicas.toString().contains("n4") && put("n4") == 200;
        });
        for (NodeProcess node : nodes) {
            node.awaitReady(TIMEOUT.toSeconds());
        }
    }

    @AfterEach
    void endAll() throws IOException {
        nodes.forEach(NodeProcess::end);
        for (Link link : links.values()) {
            link.close();
        }
    }

    @Test
    void nodeIsUnreadyIfOnlyItCannotReachTheLeaderButNotIfTheGroupLosesItsQuorum() throws IOException {
        await().until(() -> {
            String leader = group().get("leader").getAsString(); // a slow machine may elect another
            links.forEach((name, link) -> {
                if (name.equals("n4>" + leader)) {
                    link.cut();
                } else {
                    link.heal();
                }
            });
            return readiness("n4").contains(leader + " leads groups and answers");
        });
        await().until(() -> put("n1") == 200 && readiness("n1").startsWith("200"));

        links.values().forEach(Link::heal);
        await().until(() -> put("n4") == 200 && readiness("n4").startsWith("200"));

        nodes.get(0).kill();
        nodes.get(1).kill();
        await().until(() -> readiness("n3").contains("group 0 has no known leader"));
        await().during(Duration.ofSeconds(6)).until(() -> readiness("n4").startsWith("200"));
        assertThat(put("n4")).isEqualTo(503);
    }

    private JsonObject group() throws IOException {
        try (NodeClient client = client("n3")) {
            return client.result("/raft/groups").getAsJsonArray().get(0).getAsJsonObject();
        }
    }

    private int put(String node) throws IOException {
        try (NodeClient client = client(node)) {
            return client.put("key", node.getBytes(UTF_8)).status();
        }
    }

    private String readiness(String node) throws IOException {
        try (NodeClient client = client(node)) {
            NodeClient.Reply reply = client.get("/readyz", false);
            return reply.status() + " " + reply.text();
        }
    }

    private NodeClient client(String node) {
        return new NodeClient(nodes.get(IDS.indexOf(node)).httpPort());
    }

    private static ConditionFactory await() {
        return Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(300))
                .ignoreExceptionsInstanceOf(IOException.class);
    }
}

package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Opens the data of four key-value nodes, with key tags, TTLs and transactions, and restores their backup. Node 4 was
 * killed. {@code expected.json} has a watch cursor, and the value, revision and TTL of every key. The data of 33cc8c10
 * and later also has clock records. All archives record the same ports, so they share this
 * class, whose tests run one at a time.
 */
@Tag("long")
class ReleasedTaggedDataTest {
    private static final int NODES = 4;
    /** Its TTL of 45 seconds may end during a test. All other TTLs are at least 100 days. */
    private static final String SHORT_LIVED = "{soon}gone";

    private static final String LOCK = "{tag}lock";
    private static final int ACCOUNTS = 24;
    private static final long TTL_TOLERANCE_MS = 600_000;

    private final Path directory;

    ReleasedTaggedDataTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "81fb7912",
                "33cc8c10",
                "6927f259",
                "a7d10047",
                "eb7e2986",
                "d6df9380",
                "d68df7ef",
                "24791eb7",
                "564c5f91",
                "b036e4cc",
                "0abd0ebb",
                "6ce2ddc8"
            })
    void everyNodeHasEveryValueRevisionAndTtl(String release) throws Exception {
        JsonObject saved = unpack(release);
        try (ReleasedNodes nodes = ReleasedNodes.asRecorded(directory, NODES)) {
            String cursor = encode(saved.get("cursor").getAsString());
            assertThat(nodes.send(1, "HEAD", "/raft/watch?cursor=" + cursor).statusCode())
                    .isEqualTo(200);
            for (int node = 0; node < NODES; node++) {
                assertKeys(nodes, node, saved.getAsJsonObject("nodes"));
            }
            assertReadsAndConditionalWrites(nodes, NODES - 1, saved.getAsJsonObject("nodes"));
            ReleasedNodes.assertCommandSucceeds(
                    List.of("check", "--endpoints=127.0.0.1:" + nodes.node(0).httpPort()));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "81fb7912, false",
        "33cc8c10, false",
        "33cc8c10, true",
        "6927f259, false",
        "a7d10047, false",
        "eb7e2986, false",
        "d6df9380, false",
        "d68df7ef, false",
        "24791eb7, false",
        "564c5f91, false",
        "b036e4cc, false",
        "0abd0ebb, false",
        "6ce2ddc8, false"
    })
    void backupIsRestoredWithEveryValueRevisionAndTtl(String release, boolean regroups) throws Exception {
        JsonObject expected = unpack(release).getAsJsonObject("backup");
        try (ReleasedNodes nodes = regroups ? regroupedBackup() : ReleasedNodes.fromBackup(directory)) {
            assertKeys(nodes, 0, expected);
            assertReadsAndConditionalWrites(nodes, 0, expected);
        }
    }

    /** The three clusters run together, so that the test waits for the TTL only once. */
    @Test
    @Tag("release")
    void storedTtlEndsOnTheNodesAndInRestoredBackups() throws Exception {
        ReleasedNodes.unpack("33cc8c10", directory);
        try (ReleasedNodes nodes = ReleasedNodes.asRecorded(directory, NODES);
                ReleasedNodes restored = ReleasedNodes.fromBackup(directory)) {
            assertThat(get(restored, 0, SHORT_LIVED).statusCode()).isEqualTo(200);
            try (ReleasedNodes regrouped = regroupedBackup()) {
                assertThat(get(regrouped, 0, SHORT_LIVED).statusCode()).isEqualTo(200);

                for (ReleasedNodes cluster : List.of(nodes, restored, regrouped)) {
                    Awaitility.await()
                            .atMost(Duration.ofSeconds(90))
                            .untilAsserted(() -> assertThat(
                                            get(cluster, 0, SHORT_LIVED).statusCode())
                                    .isEqualTo(404));
                }
            }
        }
    }

    /** The other samples were made without these settings. */
    @ParameterizedTest
    @ValueSource(strings = {"33cc8c10", "6927f259", "a7d10047"})
    void storedSettingsAreRead(String release) throws Exception {
        ReleasedNodes.unpack(release, directory);

        KvConfig config = KvConfigReader.read(List.of("--data.dir=" + directory.resolve("n1")));

        assertThat(config.logBudgetBytes()).isEqualTo(256 << 20);
        assertThat(config.cluster().electionTimeoutMs()).isEqualTo(1_500);
        assertThat(config.cluster().leaderZone()).isEqualTo("east");
    }

    /** Unpacks the data of a release, and returns its {@code expected.json}. */
    private JsonObject unpack(String release) throws IOException {
        ReleasedNodes.unpack(release, directory);
        return JsonParser.parseString(Files.readString(directory.resolve("expected.json")))
                .getAsJsonObject();
    }

    private ReleasedNodes regroupedBackup() throws Exception {
        return ReleasedNodes.fromBackup(directory, "--groups=5");
    }

    private static void assertKeys(ReleasedNodes nodes, int node, JsonObject expected) throws Exception {
        Map<String, JsonObject> found = scan(nodes, node, "");
        assertThat(found).containsOnlyKeys(expected.keySet());
        found.forEach((key, item) -> {
            JsonObject wanted = expected.getAsJsonObject(key).deepCopy();
            if (wanted.has("ttlMs") && item.has("ttlMs")) {
                assertThat(item.remove("ttlMs").getAsLong())
                        .as(key)
                        .isCloseTo(wanted.remove("ttlMs").getAsLong(), within(TTL_TOLERANCE_MS));
            }
            assertThat(item).as(key).isEqualTo(wanted);
        });
    }

    /** These succeed only if each key and each tag still maps to the group that holds it. */
    private static void assertReadsAndConditionalWrites(ReleasedNodes nodes, int node, JsonObject expected)
            throws Exception {
        for (String key : expected.keySet()) {
            HttpResponse<String> answer = get(nodes, node, key);
            assertThat(answer.statusCode()).as(key).isEqualTo(200);
            assertThat(answer.headers().firstValue("flotilla-revision")).as(key).hasValue(revision(expected, key));
        }
        for (int account = 0; account < ACCOUNTS; account++) {
            assertScanAndTransaction(nodes, node, "{kö" + account + "}", expected);
        }
        String renewal = "/raft/key?key=" + encode(LOCK) + "&val=again&ttl=1d&ifRevision=" + revision(expected, LOCK);
        assertThat(nodes.send(node, "POST", renewal).statusCode()).isEqualTo(200);
    }

    private static void assertScanAndTransaction(ReleasedNodes nodes, int node, String tag, JsonObject expected)
            throws Exception {
        assertThat(scan(nodes, node, tag))
                .containsOnlyKeys(expected.keySet().stream()
                        .filter(key -> key.startsWith(tag))
                        .toList());
        String name = tag + "name";
        String plan = "plan/" + tag;
        String body = """
                {"if": [{"key": "%s", "revision": %s}, {"key": "%s", "revision": %s}],
                 "then": [{"put": "%s", "val": "paid", "ttl": "1d"}]}
                """.formatted(name, revision(expected, name), plan, revision(expected, plan), plan);
        assertThat(nodes.send(node, "POST", "/raft/txn", body).body()).contains("\"succeeded\":true");
    }

    /** Reads the keys with a prefix linearizably, in the form of {@code expected.json}. */
    private static Map<String, JsonObject> scan(ReleasedNodes nodes, int node, String prefix) throws Exception {
        Map<String, JsonObject> found = nodes.scan(node, prefix);
        found.remove(SHORT_LIVED);
        return found;
    }

    private static HttpResponse<String> get(ReleasedNodes nodes, int node, String key) throws Exception {
        return nodes.send(node, "GET", "/raft/key?sync=true&raw=true&key=" + encode(key));
    }

    private static String revision(JsonObject expected, String key) {
        return expected.getAsJsonObject(key).get("revision").getAsString();
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8);
    }
}

package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of four key-value nodes of 81fb7912, with key tags, TTLs and transactions, and restores their backup.
 * Node 4 was killed. {@code expected.json} has a watch cursor, and the value, revision and TTL of every key.
 */
@Tag("long")
class ReleasedTaggedDataTest {
    private static final int NODES = 4;
    /** Its TTL of 45 seconds may end during a test. All other TTLs are at least 100 days. */
    private static final String SHORT_LIVED = "{soon}gone";

    private static final long TTL_TOLERANCE_MS = 600_000;

    private final Path directory;
    private final JsonObject saved;

    ReleasedTaggedDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedNodes.unpack("81fb7912", directory);
        this.saved = JsonParser.parseString(Files.readString(directory.resolve("expected.json")))
                .getAsJsonObject();
    }

    @Test
    void everyNodeHasEveryValueRevisionAndTtl() throws Exception {
        try (ReleasedNodes nodes = ReleasedNodes.asRecorded(directory, NODES)) {
            String cursor = URLEncoder.encode(saved.get("cursor").getAsString(), UTF_8);
            assertThat(nodes.send(1, "HEAD", "/raft/watch?cursor=" + cursor).statusCode())
                    .isEqualTo(200);
            for (int node = 0; node < NODES; node++) {
                assertKeys(nodes, node, saved.getAsJsonObject("nodes"));
            }
            assertTransactionsOnOldRevisions(nodes, saved.getAsJsonObject("nodes"));
        }
    }

    @Test
    void backupIsRestoredWithEveryValueRevisionAndTtl() throws Exception {
        try (ReleasedNodes nodes = ReleasedNodes.fromBackup(directory)) {
            assertKeys(nodes, 0, saved.getAsJsonObject("backup"));
            assertTransactionsOnOldRevisions(nodes, saved.getAsJsonObject("backup"));
        }
    }

    private static void assertKeys(ReleasedNodes nodes, int node, JsonObject expected) throws Exception {
        Map<String, JsonObject> found = new TreeMap<>();
        JsonObject page =
                nodes.result(node, "GET", "/raft/keys?sync=true&limit=1000").getAsJsonObject();
        for (JsonElement element : page.getAsJsonArray("items")) {
            JsonObject item = element.getAsJsonObject();
            found.put(item.remove("key").getAsString(), item);
        }
        found.remove(SHORT_LIVED);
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

    /** These succeed only if each tag still maps to the group that holds its keys. */
    private static void assertTransactionsOnOldRevisions(ReleasedNodes nodes, JsonObject expected) throws Exception {
        for (int account = 0; account < 24; account++) {
            String tag = "{kö" + account + "}";
            String body =
                    """
                    {"if": [{"key": "%sname", "revision": %s}], "then": [{"put": "plan/%s", "val": "paid"}]}
                    """.formatted(tag, expected.getAsJsonObject(tag + "name").get("revision"), tag);
            assertThat(nodes.send(0, "POST", "/raft/txn", body).body()).contains("\"succeeded\":true");
        }
    }
}

package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of four key-value nodes of a30804b1, with placement and sessions, and restores their backup. Node 4
 * was killed. {@code expected.json} has the value and the revision of every key.
 */
@Tag("long")
class ReleasedPlacedDataTest {
    private static final int NODES = 4;
    private static final String LOCK = "{tag}lock";

    private final Path directory;
    private final JsonObject expected;

    ReleasedPlacedDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedNodes.unpack("a30804b1", directory);
        this.expected = JsonParser.parseString(Files.readString(directory.resolve("expected.json")))
                .getAsJsonObject();
    }

    /**
     * The nodes start from their recorded settings alone, so they listen on the loopback ports that the release used.
     */
    @Test
    void everyNodeHasEveryValueAndRevisionAndKeepsNewWrites() throws Exception {
        String lock = "/raft/key?key=" + URLEncoder.encode(LOCK, UTF_8);
        try (ReleasedNodes nodes = ReleasedNodes.asRecorded(directory, NODES)) {
            for (int node = 0; node < NODES; node++) {
                assertThat(scan(nodes, node)).as("keys on node %d", node + 1).isEqualTo(expected);
            }
            assertThat(nodes.result(0, "GET", "/raft/config")
                            .getAsJsonObject()
                            .get("replicas")
                            .getAsInt())
                    .isEqualTo(3);
            nodes.result(
                    1,
                    "POST",
                    lock + "&val=again&ifRevision="
                            + expected.getAsJsonArray(LOCK).get(1));
        }
        try (ReleasedNodes nodes = ReleasedNodes.asRecorded(directory, NODES)) {
            assertThat(nodes.send(3, "GET", lock + "&sync=true&raw=true").body())
                    .isEqualTo("again");
        }
    }

    @Test
    void backupIsRestoredWithEveryValueAndRevision() throws Exception {
        try (ReleasedNodes nodes = ReleasedNodes.fromBackup(directory)) {
            assertThat(scan(nodes, 0)).isEqualTo(expected);
        }
    }

    /** Reads all keys linearizably, in the form of {@code expected.json}. */
    private static JsonObject scan(ReleasedNodes nodes, int node) throws IOException, InterruptedException {
        JsonObject found = new JsonObject();
        JsonObject page =
                nodes.result(node, "GET", "/raft/keys?sync=true&limit=1000").getAsJsonObject();
        assertThat(page.get("next").isJsonNull()).as("all keys fit in one page").isTrue();
        for (JsonElement element : page.getAsJsonArray("items")) {
            JsonObject item = element.getAsJsonObject();
            JsonArray entry = new JsonArray();
            entry.add(item.get("value"));
            entry.add(item.get("revision"));
            found.add(item.get("key").getAsString(), entry);
        }
        return found;
    }
}

package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The current code reads the data of each release, and answers its requests. A failure means that a format or a route
 * has changed: keep supporting the old one too. Never regenerate an archive; a release with a new format adds its own.
 */
@Tag("long")
class ReleasedDataTest {
    private static final int READ_BYTES = 64 * 1024;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"6ee8358", "a3cde04"})
    void everyNodeHasEveryKeyAndGoesOnFromThere(String release) throws Exception {
        ReleasedNodes.unpack(release, directory);
        Map<Integer, @Nullable String> expected = new TreeMap<>();
        for (int key = 0; key < ReleasedNodes.KEYS; key++) {
            expected.put(key, ReleasedNodes.value(key));
        }
        try (ReleasedNodes nodes = new ReleasedNodes(directory)) {
            assertThat(wrong(nodes, expected)).as("keys of the release").isEmpty();
            for (int key = 0; key < 2 * ReleasedNodes.KEYS; key += 10) {
                nodes.result(
                        key % ReleasedNodes.NODES,
                        "POST",
                        "/raft/key?val=new+" + key + "&key=" + ReleasedNodes.key(key));
                expected.put(key, "new " + key);
            }
            nodes.result(0, "DELETE", "/raft/key?key=" + ReleasedNodes.key(1));
            expected.put(1, null);
        }
        try (ReleasedNodes nodes = new ReleasedNodes(directory)) {
            assertThat(wrong(nodes, expected)).as("keys after a restart").isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"6ee8358", "a3cde04"})
    void requestsAreAnsweredAsTheyWere(String release) throws Exception {
        ReleasedNodes.unpack(release, directory);
        try (ReleasedNodes nodes = new ReleasedNodes(directory)) {
            String key = "/raft/key?key=" + ReleasedNodes.key(1);

            assertThat(nodes.send(0, "GET", key + "&sync=true&raw=true").body()).isEqualTo(ReleasedNodes.value(1));
            assertThat(nodes.result(0, "GET", key).getAsJsonObject().keySet()).contains("value", "revision");
            assertThat(nodes.send(0, "POST", key + "&val=x").body())
                    .isEqualTo("{\"code\":0,\"msg\":\"\",\"result\":\"OK\"}");
            assertThat(nodes.send(0, "DELETE", key).body()).isEqualTo("{\"code\":0,\"msg\":\"\",\"result\":\"OK\"}");
            HttpResponse<String> absent = nodes.send(0, "GET", key + "&sync=true&raw=true");
            assertThat(absent.statusCode()).isEqualTo(404);
            assertThat(absent.body()).contains("\"code\":404", "\"msg\":", "\"outcome\":\"not_applied\"");
            assertThat(nodes.send(0, "GET", "/healthz").statusCode()).isEqualTo(200);
            JsonElement groups = nodes.result(0, "GET", "/raft/info");
            assertThat(groups.getAsJsonArray())
                    .hasSize(4)
                    .allSatisfy(group -> assertThat(group.getAsJsonObject().keySet())
                            .contains(
                                    "ClusterId",
                                    "ConfigChangeId",
                                    "Nodes",
                                    "Observers",
                                    "LeaderId",
                                    "LeaderValid",
                                    "LeaderHost",
                                    "ReplicaId",
                                    "Role",
                                    "Term",
                                    "LastIndex",
                                    "CommitIndex",
                                    "AppliedIndex",
                                    "Status"));
        }
    }

    /** How many commands the release had not compacted away yet differs from node to node. */
    @ParameterizedTest
    @CsvSource({
        "6ee8358, n1, 75",
        "6ee8358, n2, 314",
        "6ee8358, n3, 115",
        "a3cde04, n1, 561",
        "a3cde04, n2, 271",
        "a3cde04, n3, 550"
    })
    void everyBlockOfEveryLogIsSound(String release, String node, int expected) throws Exception {
        ReleasedNodes.unpack(release, directory);
        int commands = 0;
        try (LogDb store = LmdbLogDb.factory().open(directory.resolve(node).resolve("raft/log"))) {
            assertThat(store.records()).isNotEmpty();
            assertThat(store.recovered()).hasSize(4);
            for (RecoveredLog log : store.recovered()) {
                commands += commands(store, log);
            }
        }
        assertThat(commands).isEqualTo(expected);
    }

    /** Reads a whole log, checks every block once more, and counts the commands in them. */
    private static int commands(LogDb store, RecoveredLog log) throws LogDbException {
        int commands = 0;
        long next = log.terms().firstIndex();
        EntryCursor cursor = new EntryCursor();
        while (next <= log.terms().lastIndex()) {
            List<EntryBlock> blocks = store.read(log.key(), next, log.terms().lastIndex() + 1, READ_BYTES);
            assertThat(blocks).as("%s from %d on", log.key(), next).isNotEmpty();
            for (EntryBlock block : blocks) {
                assertThat(block.contains(next))
                        .as("%s of %s has %d", block, log.key(), next)
                        .isTrue();
                assertThat(block.term()).isEqualTo(log.terms().termAt(next));
                cursor.wrap(EntryBlock.parse(block.bytes(), block.offset(), block.length(), log.groupUid()));
                while (cursor.next()) {
                    assertThat(EntryKind.isKnown(cursor.kind())).isTrue();
                    commands += cursor.kind() == EntryKind.COMMAND ? 1 : 0;
                }
                next = block.lastIndex() + 1;
            }
        }
        return commands;
    }

    /** The wrong values that a linearizable read finds on any node. */
    private static List<String> wrong(ReleasedNodes nodes, Map<Integer, @Nullable String> expected) throws Exception {
        List<String> wrong = new ArrayList<>();
        for (int node = 0; node < ReleasedNodes.NODES; node++) {
            for (Map.Entry<Integer, @Nullable String> each : expected.entrySet()) {
                String target = "/raft/key?sync=true&key=" + ReleasedNodes.key(each.getKey());
                JsonObject result = nodes.result(node, "GET", target).getAsJsonObject();
                String found = result.get("value").isJsonNull()
                        ? null
                        : result.get("value").getAsString();
                if (!Objects.equals(found, each.getValue())) {
                    wrong.add("node " + (node + 1) + ", key " + each.getKey() + ": " + found);
                }
            }
        }
        return wrong;
    }
}

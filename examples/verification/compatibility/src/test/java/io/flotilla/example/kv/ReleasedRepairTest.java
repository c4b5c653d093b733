package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.compatibility.ReleasedArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the survivor of three key-value nodes after {@code repair --apply}. The copy {@code unstarted} has not run
 * since. The copy {@code started} has raised its revisions, has taken more writes, and was killed.
 * {@code expected.json} has the value and the revision of every key of each. Both record the same ports.
 */
@Tag("long")
class ReleasedRepairTest {
    /** Above every log index in the sample, and below every revision that has an offset. */
    private static final long RAISED = 1_000_000;

    private final Path directory;

    ReleasedRepairTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("kv-repaired-361e6ae2", directory);
    }

    @Test
    void firstStartRaisesTheRevisionsOfWritesNotKnownToBeCommitted() throws Exception {
        check("unstarted", List.of("schlüssel/19", "schlüssel/22", "schlüssel/23"));
    }

    @Test
    void raisedRevisionsAreKept() throws Exception {
        check("started", List.of());
    }

    private void check(String copy, List<String> raisedAtStart) throws Exception {
        JsonObject expected = JsonParser.parseString(Files.readString(directory.resolve("expected.json")))
                .getAsJsonObject()
                .getAsJsonObject(copy);
        try (ReleasedNodes node = new ReleasedNodes(List.of(List.of("--data.dir=" + directory.resolve(copy))))) {
            JsonObject found = scan(node);
            for (String key : raisedAtStart) {
                assertThat(revision(found, key)).as(key).isGreaterThan(RAISED);
                expected.getAsJsonObject(key).addProperty("revision", revision(found, key));
            }
            assertThat(found).isEqualTo(expected);

            node.result(0, "POST", "/raft/key?key=new&val=1");
            assertThat(revision(scan(node), "new")).isGreaterThan(RAISED);
        }
    }

    private static long revision(JsonObject items, String key) {
        return items.getAsJsonObject(key).get("revision").getAsLong();
    }

    private static JsonObject scan(ReleasedNodes node) throws Exception {
        JsonObject found = new JsonObject();
        node.scan(0, "").forEach(found::add);
        return found;
    }
}

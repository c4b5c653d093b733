package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.config.NodeRecord;
import io.flotilla.example.kv.config.RepairRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Neither a repair nor a restore issues a revision again. */
@Tag("long")
class RepairRevisionsTest extends NodesTestBase {
    @Test
    void revisionsExceedThoseOfLostWritesOnEveryNodeAndAfterARestore() throws Exception {
        nodes.start(nodes.members(1, 2, 3) + " --groups=1", 1, 2, 3);
        long kept = put(3, "kept");
        nodes.stop(3);
        TestNodes.await(() -> put(1, "owner"));
        nodes.fill(1, 20);
        long lost = put(1, "owner");
        nodes.stop(1, 2);
        nodes.succeeds(3, "repair", "--data.dir=" + nodes.dataDir(3), "--apply");

        nodes.start("", 3);
        long first = put(3, "owner");
        assertThat(first).isGreaterThan(lost + (1L << 32));
        assertThat(RepairRecord.read(nodes.dataDir(3))).isEmpty();
        assertThat(nodes.succeeds(3, "get", "kept")).isEqualTo("v");
        nodes.fails(3, 3, "put", "kept", "v", "--if-revision=" + (kept + 1));

        nodes.start("--join=" + nodes.http(3), 4);
        String cursor =
                nodes.result(4, "/raft/keys").getAsJsonObject().get("cursor").getAsString();
        long second = put(4, "owner", "--if-revision=" + first, "--ttl=1h");
        assertThat(second).isBetween(first + 1, first + 100);
        try (EventReader events = new EventReader(nodes.http(4), "cursor=" + cursor)) {
            assertThat(events.take(1)).singleElement().asString().contains("owner");
        }
        assertThat(nodes.succeeds(3, "get", "owner", "--output=json")).contains("\"revision\":" + second + ",");
        nodes.succeeds(3, "check");

        String backup = directory.resolve("backup").toString();
        nodes.succeeds(3, "backup", backup);
        nodes.succeeds(
                5,
                "restore",
                backup,
                "--deployment=d",
                "--host.id=n5",
                nodes.members(5),
                "--data.dir=" + nodes.dataDir(5));
        nodes.start("", 5);
        long lostByRestore = put(3, "owner");
        long third = put(5, "owner", "--if-revision=" + second);
        assertThat(third).isGreaterThan(lostByRestore);
    }

    @Test
    void eachRestoreAndRepairExceedsAllEarlierOnes() throws Exception {
        nodes.start(nodes.members(1) + " --groups=2", 1);
        long original = put(1, "owner");
        String old = backUp(1, "old");
        nodes.stop(1);

        restore(old, "prod-3", 2, 3, 4);
        assertThat(nodes.succeeds(3, "get", "owner", "--output=json")).contains("\"revision\":" + original + "}");
        long first = put(3, "owner", "--if-revision=" + original);
        String newer = backUp(2, "newer");
        first = Math.max(first, put(4, "owner"));
        nodes.stop(2, 3, 4);

        nodes.wipe(1);
        restore(newer, "prod-2", 1, 5);
        long second = put(5, "owner");
        nodes.stop(1, 5);

        restore(old, "prod-3", 6);
        long third = put(6, "owner");
        nodes.stop(6);

        nodes.succeeds(5, "repair", "--data.dir=" + nodes.dataDir(5), "--apply");
        nodes.start("", 5);
        assertThat(List.of(original, first, second, third, put(5, "owner")))
                .isSorted()
                .doesNotHaveDuplicates()
                .allMatch(revision -> revision < 1L << 53);
    }

    @Test
    void restoredNodeHoldsBackWritesUntilTheRaiseAndRaisesOnlyOnce() throws Exception {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        put(1, "a");
        String backup = backUp(1, "backup");
        nodes.succeeds(
                2,
                "restore",
                backup,
                "--deployment=d",
                "--host.id=n2",
                nodes.members(2),
                "--data.dir=" + nodes.dataDir(2));
        Path marker = nodes.dataDir(2).resolve(NodeRecord.RESTORING);
        nodes.launch("", 2);
        long first = put(2, "a");
        assertThat(first).isGreaterThan(1L << 52);

        TestNodes.await(() -> assertThat(marker).doesNotExist());
        nodes.stop(2);
        Files.writeString(marker, "imported"); // as after a crash
        nodes.start("", 2);
        assertThat(put(2, "a")).isBetween(first + 1, first + 100);
    }

    private String backUp(int node, String name) {
        String file = directory.resolve(name).toString();
        nodes.succeeds(node, "backup", file);
        return file;
    }

    private void restore(String backup, String deployment, int... ids) throws Exception {
        for (int id : ids) {
            nodes.succeeds(
                    id,
                    "restore",
                    backup,
                    "--deployment=" + deployment,
                    "--host.id=n" + id,
                    nodes.members(ids),
                    "--data.dir=" + nodes.dataDir(id));
        }
        nodes.start("", ids);
    }

    @Test
    void markerOfARepairThatWasInterruptedDoesNotBlockTheStart() throws IOException {
        nodes.start(nodes.members(1, 2) + " --groups=1", 1, 2);
        long before = put(1, "a");
        nodes.stop(1);
        RepairRecord.add(nodes.dataDir(1), Map.of(0L, before));

        nodes.start("", 1);

        assertThat(put(1, "a")).isLessThan(before + 100);
    }

    private long put(int node, String key, String... options) {
        String[] arguments =
                Stream.concat(Stream.of("put", key, "v"), Stream.of(options)).toArray(String[]::new);
        return Long.parseLong(nodes.succeeds(node, arguments).replaceAll("[^0-9]", ""));
    }
}

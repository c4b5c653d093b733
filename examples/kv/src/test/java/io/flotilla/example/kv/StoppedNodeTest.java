package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.cli.Cli;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The commands that examine or create the data directory of a stopped node. */
@Tag("slow")
class StoppedNodeTest extends NodesTestBase {
    private String dataDir(int node) {
        return "--data.dir=" + nodes.dataDir(node);
    }

    @Test
    void lostOrOutdatedFilesAreReportedAndNotRecreated() throws IOException {
        Path state = nodes.dataDir(1).resolve("kv/data.mdb");
        nodes.start(nodes.members(1), 1);
        nodes.stop(1);
        Path outdated = Files.copy(state, directory.resolve("outdated"));
        nodes.start("", 1);
        nodes.fill(1, 10);
        nodes.stop(1);
        nodes.succeeds(1, "compact", dataDir(1));
        assertThat(nodes.succeeds(1, "verify", dataDir(1))).contains("intact");

        for (Path file : List.of(state, nodes.dataDir(1).resolve("raft/log/data.mdb"))) {
            Path away = Files.move(file, directory.resolve("away"));
            for (String command : List.of("inspect", "compact", "verify")) {
                assertThat(nodes.fails(1, 1, command, dataDir(1))).contains(file + " is missing");
            }
            assertThat(file).doesNotExist();
            Files.move(away, file);
        }

        Files.move(outdated, state, StandardCopyOption.REPLACE_EXISTING);
        TestNodes.Output verify = nodes.cli(1, "verify", dataDir(1));
        assertThat(verify.exitCode()).isEqualTo(1);
        assertThat(verify.out()).contains("state machine data is missing");
    }

    private String repair(int exitCode, int node) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        assertThat(Cli.run(List.of("repair", dataDir(node), "--apply"), Map.of(), out, out))
                .as(() -> bytes.toString(UTF_8))
                .isEqualTo(exitCode);
        return bytes.toString(UTF_8);
    }

    @Test
    void repairRefusesALostFileUnlessTheLogRebuildsIt() throws IOException {
        Path state = nodes.dataDir(2).resolve("kv/data.mdb");
        Path log = nodes.dataDir(2).resolve("raft/log/data.mdb");
        nodes.start(nodes.members(1, 2) + " --groups=1", 1, 2);
        nodes.fill(1, 10);
        nodes.assertFilled(2, 10);
        nodes.stop(1, 2);
        Files.delete(nodes.dataDir(1).resolve("kv/data.mdb"));
        assertThat(repair(0, 1)).contains("1 groups repaired");
        nodes.start("", 1);
        nodes.assertFilled(1, 10);
        nodes.stop(1);

        nodes.succeeds(1, "compact", dataDir(2));
        Files.delete(state);
        assertThat(repair(1, 2)).contains(state + " is missing", "another node", "0 groups repaired");
        Files.delete(log);
        assertThat(repair(1, 2)).contains(log + " is missing");
        assertThat(List.of(state, log)).noneMatch(Files::exists);
    }

    @Test
    void errorsAndRepairNameTheMetadataGroup() {
        nodes.start(nodes.members(1, 2) + " --groups=1 --replicas=2", 1, 2);
        nodes.stop(1, 2);
        Failure failure = Failure.ofRead(new FlotillaException.Busy("group " + Long.MAX_VALUE + " is busy"));

        assertThat(failure.message()).contains("group metadata is busy");
        assertThat(repair(0, 1)).contains("group metadata: ").doesNotContain(Long.toString(Long.MAX_VALUE));
    }

    @Test
    void revisionFromOneRestoreDoesNotMatchInAnother() {
        String backup = directory.resolve("backup").toString();
        nodes.start(nodes.members(1) + " --groups=1", 1);
        nodes.succeeds(1, "put", "lock", "free");
        nodes.succeeds(1, "backup", backup);
        for (int node = 2; node <= 3; node++) {
            nodes.succeeds(
                    1,
                    "restore",
                    backup,
                    "--deployment=d" + node,
                    "--host.id=n" + node,
                    dataDir(node),
                    nodes.members(node));
        }
        assertThat(nodes.succeeds(1, "verify", dataDir(2))).contains("intact");
        nodes.start("", 2, 3);

        long revision = Long.parseLong(nodes.succeeds(2, "put", "lock", "alice").replaceAll("[^0-9]", ""));
        nodes.succeeds(3, "put", "lock", "bob");

        nodes.fails(3, 3, "put", "lock", "alice again", "--if-revision=" + revision);
        assertThat(revision).isBetween(1L << 40, 1L << 53);
        nodes.stop(2);
        assertThat(nodes.succeeds(1, "verify", dataDir(2))).contains("intact");
    }
}

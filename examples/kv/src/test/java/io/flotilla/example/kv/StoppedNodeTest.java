package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The commands that examine or create the data directory of a stopped node. */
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

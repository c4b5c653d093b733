package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shared store after damage and after a wrong start, on simulated hosts. */
class SharedRecoveryTest {
    private final Path root;

    SharedRecoveryTest(@TempDir Path root) {
        this.root = root;
    }

    private static void foundWithRow(SharedStage hosts, long group, int members) {
        hosts.found(group, members);
        hosts.write("h1", group, "group=" + group);
        SharedStage.HOSTS.subList(0, members).forEach(id -> hosts.awaitCompaction(id, group));
    }

    private static void damageFirstBlock(SharedStage hosts, String id) throws IOException {
        SharedDatabase database = hosts.store(id).database();
        database.flush();
        FileKind.flip(
                database.directory.resolve(
                        new DatabaseFiles(database.directory).endingWith(".sst").get(0)),
                80);
    }

    /** A server's recovery chooses each group's source by this answer. */
    @Test
    void stoppedHostReportsTheDamageOfItsStore() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1)) {
            foundWithRow(hosts, 1, 3);
            damageFirstBlock(hosts, "h1");
            assertThatThrownBy(() -> hosts.read("h1", 1)).hasStackTraceContaining("is damaged");
            hosts.runUntil(() -> false, 10_000);
            hosts.kill("h1");

            try (StoppedHost stopped = hosts.stage.stopped("h1")) {
                assertThat(stopped.failure(1))
                        .hasValueSatisfying(reason -> assertThat(reason).contains("damaged"));
            }
        }
    }

    /** RocksDB then fails every write with that error. */
    @Test
    void damageThatACompactionFindsIsReportedWithoutAWrite() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1)) {
            foundWithRow(hosts, 1, 3);
            foundWithRow(hosts, 2, 3);
            hosts.store("h1").database().flush();
            hosts.write("h1", 1, "more=1");
            hosts.write("h1", 2, "more=1");
            hosts.awaitCompaction("h1", 2);
            SharedDatabase database = hosts.store("h1").database();
            database.flush();
            FileKind.flip(
                    database.directory.resolve(new DatabaseFiles(database.directory)
                            .endingWith(".sst")
                            .get(1)),
                    80);
            assertThatThrownBy(database.db::compactRange).hasMessageContaining("checksum");
            hosts.store("h1").reclaim();
            hosts.runUntil(() -> false, 10_000);

            assertThat(hosts.host("h1").health().problems())
                    .filteredOn(line -> line.contains("damaged"))
                    .hasSize(1);
        }
    }

    /** As after a server's restore, when the first start uses the wrong kind of store. */
    @Test
    void wrongKindOfStoreAfterAnImportCanBeCorrected() {
        try (SharedStage hosts = new SharedStage(root, 1)) {
            foundWithRow(hosts, 1, 1);
            hosts.host("h1").exportSnapshot(1, root.resolve("export"));
            hosts.kill("h2");
            try (StoppedHost stopped = hosts.stage.stopped("h2")) {
                stopped.importSnapshot(GroupConfig.founding(1, 1, Map.of(1L, "h2")), root.resolve("export"));
            }
            try (RocksDbStores wrong = new RocksDbStores(root.resolve("h2"), Replicas.MEMORY_BYTES)) {
                hosts.others.put("h2", wrong.factory((group, replica) -> new Notes()));
                assertThat(hosts.start("h2").get(1L)).hasMessageContaining("the same kind of store");
                hosts.kill("h2");
            }
            hosts.others.clear();

            assertThat(hosts.start("h2")).isEmpty();
            assertThat(hosts.read("h2", 1)).isEqualTo("group=1");
        }
    }
}

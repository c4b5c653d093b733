package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ProblemKind;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shared store after damage and after a wrong start, on simulated hosts. */
@Tag("slow")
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

            assertThat(hosts.host("h1").health().problemValues())
                    .filteredOn(problem -> Set.of(
                                    ProblemKind.DAMAGED, ProblemKind.STORE_DAMAGED, ProblemKind.STORE_NEEDS_RESTART)
                            .contains(problem.kind()))
                    .hasSize(1);
        }
    }

    @Test
    void restoredReplicaStartsInTheOtherKindOfStore() {
        try (RocksDbStores other = new RocksDbStores(root.resolve("h2"), Replicas.MEMORY_BYTES);
                SharedStage hosts = new SharedStage(root, 1)) {
            foundWithRow(hosts, 1, 1);
            hosts.host("h1").exportSnapshot(1, root.resolve("export"));
            hosts.kill("h2");
            try (StoppedHost stopped = hosts.stage.stopped("h2")) {
                stopped.importSnapshot(GroupConfig.founding(1, 1, Map.of(1L, "h2")), root.resolve("export"));
            }
            hosts.others.put("h2", other.factory((group, replica) -> new Notes()));

            assertThat(hosts.start("h2")).isEmpty();
            assertThat(hosts.read("h2", 1)).isEqualTo("group=1");
        }
    }

    @Test
    void damageCostsOneReplicaAndHealthLeadsToItsRepair() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1, true)) {
            hosts.place(3);
            hosts.restartWithFlip("h1", 2);
            long sound = hosts.host("h1").info(3).replicaId();

            assertThatThrownBy(() -> hosts.read("h1", 2)).hasStackTraceContaining("is damaged");
            assertThat(hosts.problems("h1").toString()).contains("Groups.rebuild", "[2]");
            hosts.kill("h1");
            assertThat(hosts.start("h1")).isEmpty();
            assertThat(hosts.host("h1").info().state().damagedReplicas()).isOne();
            assertThat(hosts.host("h1")
                            .health()
                            .problemsOf(ProblemKind.STORE_DAMAGED)
                            .toString())
                    .contains("[2]");
            hosts.read("h1", 3);
            hosts.await(hosts.host("h2").transferLeadership(3, sound, SharedStage.TIMEOUT));
            hosts.await(hosts.host("h1").groups().rebuild(2, SharedStage.TIMEOUT));
            assertThat(hosts.host("h1").health().problemsOf(ProblemKind.STORE_NEEDS_RESTART))
                    .isNotEmpty();
            hosts.kill("h1");
            assertThat(hosts.start("h1")).isEmpty();

            hosts.until(() -> hosts.problems("h1").isEmpty());
            assertThat(hosts.read("h1", 2)).isEqualTo(hosts.read("h2", 2));
            assertThat(hosts.host("h1").info(3).replicaId()).isEqualTo(sound);
        }
    }

    @Test
    void readAfterAFailedCompactionLetsNoRebuildGiveUpItsVoter() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1, true)) {
            hosts.place(3);
            hosts.restartWithFlip("h1", 2);
            hosts.write("h2", 3, "more=1");
            hosts.awaitCompaction("h1", 3);
            assertThatThrownBy(hosts.store("h1").database().db::compactRange).hasMessageContaining("checksum");

            assertThatThrownBy(() -> hosts.read("h1", 2)).hasStackTraceContaining("is damaged");

            assertThat(hosts.store("h1").database().refusal()).contains("refuses all writes");
            assertThatThrownBy(() -> hosts.await(hosts.host("h1").groups().rebuild(2, SharedStage.TIMEOUT)))
                    .hasMessageContaining("cannot be rebuilt here");
        }
    }

    @Test
    void spareHostReplacesTheFailedReplicaOfAStoreThatRefusesWrites() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1, true)) {
            hosts.place(3);
            hosts.restartWithFlip("h1", 2);
            hosts.write("h2", 3, "more=1");
            hosts.read("h1", 3);
            assertThatThrownBy(hosts.store("h1").database().db::compactRange).hasMessageContaining("checksum");
            hosts.write("h2", 3, "more=2");
            Placement placement = hosts.host("h2").placement();
            PlacementConfig config = Objects.requireNonNull(hosts.await(placement.read(SharedStage.TIMEOUT)));

            hosts.await(placement.update(
                    config.withHost("h4", new PlacementConfig.Host("", "", false)), SharedStage.TIMEOUT));

            hosts.until(() -> Set.copyOf(
                            hosts.host("h2").info(3).membership().voters().values())
                    .equals(Set.of("h2", "h3", "h4")));
        }
    }

    @Test
    void noRebuildOrStopCountsOnAnIdleReplicaOfAStoreThatRefusesWrites() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1, true)) {
            hosts.place(3);
            hosts.restartWithFlip("h1", 2);
            hosts.write("h2", 3, "more=1");
            hosts.read("h1", 3);
            assertThatThrownBy(hosts.store("h1").database().db::compactRange).hasMessageContaining("checksum");
            hosts.write("h2", 3, "more=2");

            assertThat(hosts.await(hosts.host("h2").checkStop(SharedStage.TIMEOUT)))
                    .containsKey(1L);
            assertThat(hosts.await(hosts.host("h1").checkStop(SharedStage.TIMEOUT)))
                    .doesNotContainKey(1L);
            assertThatThrownBy(() -> hosts.await(hosts.host("h2").groups().rebuild(1, SharedStage.TIMEOUT)))
                    .hasMessageContaining("cannot serve: [h1");
            assertThat(hosts.host("h3").info(1).membership().voters()).hasSize(3);
        }
    }

    @Test
    void storeThatRefusesWritesKeepsItsVotersAndARestartIsEnough() throws IOException {
        try (SharedStage hosts = new SharedStage(root, 1, true)) {
            hosts.place(3);
            hosts.restartWithFlip("h1", 2);
            hosts.write("h2", 1, "more=1");
            hosts.write("h2", 3, "more=1");
            hosts.read("h1", 3);
            long sound = hosts.host("h1").info(3).replicaId();
            assertThatThrownBy(hosts.store("h1").database().db::compactRange).hasMessageContaining("checksum");

            hosts.write("h2", 3, "more=2");
            hosts.runUntil(() -> false, 60_000);

            assertThat(hosts.host("h1").health().problemsOf(ProblemKind.STORE_NEEDS_RESTART))
                    .isNotEmpty();
            assertThatThrownBy(() -> hosts.await(hosts.host("h1").groups().rebuild(3, SharedStage.TIMEOUT)))
                    .hasMessageContaining("cannot be rebuilt here");
            for (long group = 1; group <= 3; group++) {
                assertThat(hosts.host("h2").info(group).membership().voters()).containsValue("h1");
                assertThat(hosts.host("h2").leader(group).hostId()).isNotEqualTo("h1");
            }
            hosts.kill("h1");
            assertThat(hosts.start("h1")).isEmpty();
            assertThat(hosts.read("h1", 3).toString()).endsWith("more=2");
            assertThat(hosts.host("h1").info(3).replicaId()).isEqualTo(sound);
        }
    }
}

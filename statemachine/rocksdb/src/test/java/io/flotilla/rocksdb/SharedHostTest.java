package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.SharedStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.LogLines;
import io.flotilla.host.HostGroups;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator does with a host whose groups share a store, and gets wrong. */
@SuppressWarnings("NullAway.Init") // set by JUnit, or before each test
@Tag("slow")
class SharedHostTest {
    @TempDir
    private Path root;

    private SharedStage hosts;
    private RocksDbStores separate;

    @BeforeEach
    void startHosts() {
        hosts = new SharedStage(root, 1);
        separate = new RocksDbStores(root.resolve("separate"), Replicas.MEMORY_BYTES);
    }

    @AfterEach
    void closeHosts() {
        hosts.close();
        separate.close();
    }

    private void useSeparateDatabases(String id) {
        hosts.others.put(id, separate.factory((group, replica) -> new Notes()));
    }

    private void foundWithRow(long group, int members) {
        hosts.found(group, members);
        hosts.write("h1", group, "group=" + group);
        SharedStage.HOSTS.subList(0, members).forEach(id -> hosts.awaitCompaction(id, group));
    }

    private List<String> problems(String id) {
        return hosts.host(id).health().problems();
    }

    @Test
    void exportStartsAnotherGroupInTheSameStore() {
        foundWithRow(1, 1);
        hosts.host("h1").exportSnapshot(1, root.resolve("export"));
        hosts.host("h1")
                .groups()
                .importSnapshot(
                        GroupConfig.founding(2, 1, Map.of(1L, "h1")), root.resolve("export"), hosts.factory("h1"));
        hosts.write("h1", 2, "more=1");
        hosts.kill("h1");

        assertThat(hosts.start("h1")).isEmpty();
        assertThat(hosts.read("h1", 1)).isEqualTo("group=1");
        assertThat(hosts.read("h1", 2)).isEqualTo("group=1 more=1");
    }

    @Test
    void rebuildAndDestructionLeaveNoRows() {
        foundWithRow(1, 3);
        foundWithRow(2, 3);

        hosts.await(hosts.host("h3").groups().rebuild(1, TIMEOUT));
        hosts.await(hosts.host("h1").groups().destroy(2, TIMEOUT));

        assertThat(hosts.read("h3", 1)).isEqualTo("group=1");
        hosts.until(() -> hosts.storedRows("h1") == 1 && hosts.storedRows("h3") == 1);
    }

    @Test
    void replicaThatIsDiscardedOfflineIsDeletedAtTheNextStart() {
        foundWithRow(1, 1);
        foundWithRow(2, 1);
        hosts.kill("h1");
        try (StoppedHost stopped = hosts.stage.stopped("h1")) {
            stopped.verify(1);
            stopped.discard(2);
        }

        assertThat(hosts.start("h1")).isEmpty();

        hosts.until(() -> hosts.storedRows("h1") == 1);
        assertThat(hosts.read("h1", 1)).isEqualTo("group=1");
    }

    @Test
    void storeOfAnotherHostIsRefusedAndKept() throws IOException {
        foundWithRow(1, 3);
        hosts.kill("h1");
        hosts.kill("h2");
        swap("h1", "h2");

        assertThat(hosts.start("h1").get(1L))
                .hasMessageContaining("host=h2")
                .hasMessageContaining("mount this host's own disks");

        hosts.kill("h1");
        swap("h1", "h2");
        assertThat(hosts.start("h1")).isEmpty();
        assertThat(hosts.start("h2")).isEmpty();
        assertThat(hosts.read("h2", 1)).isEqualTo("group=1");
    }

    @Test
    void hostWithoutItsLogOpensOnlyOnceItsStoreIsMovedAway() throws IOException {
        foundWithRow(1, 3);
        hosts.kill("h3");
        hosts.stage.wipe("h3");
        hosts.stage.configure((id, config) -> config.stateDirectory(root.resolve(id)));

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> hosts.start("h3"))
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContainingAll("has no log", root.resolve("h3").toString(), "check both paths");
        }

        Files.move(root.resolve("h3").resolve("all-groups"), root.resolve("away"));
        assertThat(hosts.start("h3")).isEmpty();
    }

    @Test
    void failedStartsInTheBackgroundAreLoggedWithTheFirstRemedy() throws IOException {
        foundWithRow(1, 3);
        hosts.kill("h3");
        Files.move(root.resolve("h3"), root.resolve("unmounted"));

        try (LogLines log = new LogLines(HostGroups.class)) {
            hosts.await(hosts.stage.start("h3").groups().startAllAsync(group -> hosts.factory("h3")));

            assertThat(log.troubles())
                    .singleElement()
                    .asString()
                    .contains("group 1 has not started", "check the state's path and mount");
        }
    }

    @Test
    void storeThatIsOpenAlreadyIsRefusedWithTheRemedy() {
        hosts.store("h1");

        assertThatThrownBy(() -> SharedRocksDb.open(root.resolve("h1"), Replicas.MEMORY_BYTES))
                .hasMessageContaining("is open already");
    }

    private void swap(String one, String other) throws IOException {
        Files.move(root.resolve(one), root.resolve("swap"));
        Files.move(root.resolve(other), root.resolve(one));
        Files.move(root.resolve("swap"), root.resolve(other));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaIsNotStartedInTheOtherKindOfStore(boolean wasShared) {
        if (!wasShared) {
            useSeparateDatabases("h1");
        }
        foundWithRow(1, 1);
        hosts.kill("h1");
        switchStore("h1");

        assertThat(hosts.start("h1").get(1L)).hasMessageContaining("start it with the kind of store that created it");

        hosts.kill("h1");
        switchStore("h1");
        assertThat(hosts.start("h1")).isEmpty();
        assertThat(hosts.read("h1", 1)).isEqualTo("group=1");
    }

    @Test
    void healthNamesTheSharedStoreThatAHostHasLeft() throws IOException {
        foundWithRow(1, 3);
        Path left = root.resolve("h3").resolve("all-groups");
        hosts.kill("h3");
        switchStore("h3");
        hosts.start("h3");
        hosts.stage.runFor(6_000);
        assertThat(hosts.host("h3").health().problemsOf(ProblemKind.UNOWNED_DIRECTORY))
                .isEmpty();

        hosts.await(hosts.host("h3").groups().rebuild(1, TIMEOUT));
        hosts.kill("h3");
        hosts.start("h3");

        hosts.until(() -> hosts.host("h3")
                .health()
                .problemsOf(ProblemKind.UNOWNED_DIRECTORY)
                .toString()
                .contains(left.toString()));
        Directories.delete(left);
        hosts.until(() -> problems("h3").isEmpty());
    }

    @Test
    void spaceOfAReleasedBallastCountsAsUsed(@TempDir Path scratch) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(scratch, 64);
                SharedStage small = new SharedStage(disk.path(), 1)) {
            small.found(1, 1);
            SharedFiles files = small.store("h1").database().files;
            long ballastBytes = Files.size(files.directory.ballast());
            disk.fillUp();

            assertThat(files.ballast.release()).isTrue();
            small.store("h1").reclaim();
            small.stage.runFor(2_000);

            assertThat(disk.path().toFile().getUsableSpace()).isGreaterThan(ballastBytes / 2);
            assertThat(small.host("h1").info().state().freeBytes()).isLessThan(ballastBytes / 8);
            disk.free();
            small.store("h1").reclaim();
            assertThat(files.directory.ballast()).hasSize(ballastBytes);
        }
    }

    private void switchStore(String id) {
        if (hosts.others.remove(id) == null) {
            useSeparateDatabases(id);
        }
    }

    @Test
    void bothKindsOfStoreComputeTheSameHash() {
        useSeparateDatabases("h2");
        foundWithRow(1, 2);

        assertThat(hosts.await(hosts.host("h1").groups().checkConsistency(1, TIMEOUT))
                        .isConsistent())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2"})
    void snapshotAndExportOfTheOtherKindOfStoreAreInstalled(String withSeparateDatabases) {
        useSeparateDatabases(withSeparateDatabases);
        foundWithRow(1, 1);
        hosts.host("h1").exportSnapshot(1, root.resolve("export"));

        hosts.await(hosts.host("h1").addMember(1, "h2", "", TIMEOUT));
        hosts.host("h2")
                .groups()
                .importSnapshot(
                        GroupConfig.founding(2, 1, Map.of(1L, "h2")), root.resolve("export"), hosts.factory("h2"));
        hosts.await(hosts.host("h2").ready(2, TIMEOUT));
        hosts.kill("h2");

        assertThat(hosts.start("h2")).isEmpty();
        assertThat(hosts.read("h2", 1)).isEqualTo("group=1");
        assertThat(hosts.read("h2", 2)).isEqualTo("group=1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2"})
    void snapshotOfAnotherTypeOfStateMachineIsRefused(String withOtherType) {
        hosts.others.put(
                withOtherType,
                StateMachineFactory.inDirectory(root.resolve("other"), (group, replica) -> new OneFile()));
        foundWithRow(1, 1);

        var added = hosts.host("h1").addMember(1, "h2", "", Duration.ofSeconds(20));

        hosts.until(() -> problems("h2").toString().contains("a state machine of another type has written it"));
        hosts.until(added::isCompletedExceptionally);
    }

    /** A directory state machine without RocksDB. It has no state, and is never opened again. */
    private static final class OneFile implements DirectoryStateMachine {
        @Override
        public long open(Path directory, StopSignal stop) {
            return 0;
        }

        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                batch.result(Result.NONE);
            }
        }

        @Override
        public Object lookup(Object query) {
            return "";
        }

        @Override
        public void sync() {}

        @Override
        public void checkpoint(Path target) throws IOException {
            Files.createFile(Files.createDirectory(target).resolve("data"));
        }
    }

    @Test
    void storeWithoutAReadableCatalogKeepsItsVotersAndIsReplaced() throws IOException {
        foundWithRow(1, 3);
        foundWithRow(2, 3);
        damageFirstBlock("h1");
        hosts.await(hosts.host("h1").transferLeadership(2, 1, TIMEOUT));

        assertThatThrownBy(() -> hosts.read("h1", 1)).hasStackTraceContaining("is damaged");

        hosts.until(() -> hosts.host("h2").leader(2).replicaId() > 1);
        assertThat(hosts.host("h1").health().problemsOf(ProblemKind.STORE_NEEDS_RESTART))
                .isNotEmpty();
        assertThat(hosts.await(hosts.host("h2").checkStop(TIMEOUT)))
                .as("the store takes writes, so its voter counts")
                .doesNotContainKey(2L);
        SharedDatabase database = hosts.store("h1").database();
        database.sync(database.nextSync(), () -> false); // gives the store a readable first key, so that it opens
        hosts.kill("h1");
        hosts.start("h1");
        assertThat(problems("h1").toString()).contains("its catalog cannot be read");
        assertThat(hosts.host("h1").health().problemsOf(ProblemKind.STORE_DAMAGED))
                .singleElement()
                .asString()
                .contains("all-groups");
        assertThatThrownBy(() -> hosts.await(hosts.host("h1").groups().rebuild(2, TIMEOUT)))
                .hasMessageContaining("cannot be rebuilt here");

        hosts.kill("h1");
        Directories.delete(root.resolve("h1/all-groups"));
        Map<Long, FlotillaException> failed = hosts.start("h1");
        assertThat(failed).containsOnlyKeys(1L, 2L);
        failed.keySet().forEach(group -> hosts.await(hosts.host("h1").groups().rebuild(group, TIMEOUT)));
        assertThat(hosts.read("h1", 1)).isEqualTo("group=1");
        assertThat(hosts.read("h1", 2)).isEqualTo("group=2");
        hosts.runUntil(() -> problems("h1").isEmpty(), 60_000);
        assertThat(problems("h1")).isEmpty();
    }

    /** The block is not cached yet, because the replicas have not read since the flush. */
    private void damageFirstBlock(String id) throws IOException {
        SharedDatabase database = hosts.store(id).database();
        database.flush();
        FileKind.flip(
                database.directory.resolve(
                        new DatabaseFiles(database.directory).endingWith(".sst").get(0)),
                80);
    }
}

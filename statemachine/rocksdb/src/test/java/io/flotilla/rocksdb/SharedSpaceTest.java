package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static io.flotilla.rocksdb.Replica.noise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.directory.SharedStore;
import io.flotilla.statemachine.directory.SharedStores;
import io.flotilla.statemachine.managed.LookupHold;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The disk space of a shared store. */
@Tag("slow")
class SharedSpaceTest {
    private static final int ROW_BYTES = 50_000;

    /** Each command adds a row. The answer is the number of rows. */
    private static final class Rows implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView store) {
            store.put(key(command.index()), noise(command.index(), ROW_BYTES));
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView store) {
            return store.scan(new byte[0], null, Integer.MAX_VALUE).size();
        }
    }

    private static ManagedStateMachine open(SharedRocksDb store, long group) throws Exception {
        ManagedStateMachine machine = store.factory((id, replica) -> new Rows()).make(group, 1);
        machine.open(() -> false);
        return machine;
    }

    private static void add(ManagedStateMachine machine, long index) throws Exception {
        machine.update(new CommandList(index, List.of(new byte[0])));
    }

    @Test
    void eachReplicaHasItsOwnSize(@TempDir Path root) throws Exception {
        try (SharedRocksDb store = SharedRocksDb.open(root, Replicas.MEMORY_BYTES);
                ManagedStateMachine small = open(store, 1);
                ManagedStateMachine large = open(store, 2)) {
            add(small, 1);
            for (int index = 1; index <= 100; index++) {
                add(large, index);
            }
            store.database().flush();
            SharedStore homes = Objects.requireNonNull(SharedStores.of(store.factory((id, replica) -> new Rows())));
            assertThat(homes.homeOf(1, 1).stateBytes()).isLessThan(5L * ROW_BYTES);
            assertThat(homes.homeOf(2, 1).stateBytes()).isBetween(80L * ROW_BYTES, 120L * ROW_BYTES);
        }
    }

    @Test
    void spaceOfDeletedReplicasComesBackAfterARestartToo(@TempDir Path root) throws Exception {
        double before;
        try (SharedRocksDb store = SharedRocksDb.open(root, Replicas.MEMORY_BYTES)) {
            for (int group = 0; group < 100; group++) {
                try (ManagedStateMachine machine = open(store, group)) {
                    add(machine, 1);
                    add(machine, 2);
                }
            }
            store.database().flush();
            before = store.metric(RocksDbMetric.DISK_BYTES);
            for (int group = 0; group < 100; group++) {
                if (group % 10 != 0) {
                    store.database().delete(group, 1, () -> false);
                }
            }
        }
        try (SharedRocksDb store = SharedRocksDb.open(root, Replicas.MEMORY_BYTES);
                ManagedStateMachine kept = open(store, 50)) {
            await().atMost(Duration.ofSeconds(30)).until(() -> {
                store.reclaim();
                return store.metric(RocksDbMetric.DISK_BYTES) < before / 4;
            });
            assertThat(kept.lookup("rows")).isEqualTo(2);
        }
    }

    @Test
    void scanEndsOnceNobodyWaitsForItsLookup(@TempDir Path root) throws Exception {
        try (SharedRocksDb store = SharedRocksDb.open(root, Replicas.MEMORY_BYTES);
                ManagedStateMachine machine = open(store, 1)) {
            add(machine, 1);
            add(machine, 2);
            LookupHold hold = LookupHold.enter(() -> {}, () -> true);
            try {
                assertThatThrownBy(() -> machine.lookup("rows")).isInstanceOf(CancellationException.class);
            } finally {
                hold.leave();
            }

            assertThat(machine.lookup("rows")).isEqualTo(2);
        }
    }

    @Test
    void deletionFreesAFullDisk(@TempDir Path scratch) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(scratch, 64);
                SharedRocksDb store = SharedRocksDb.open(disk.path(), Replicas.MEMORY_BYTES);
                ManagedStateMachine small = open(store, 2)) {
            try (ManagedStateMachine large = open(store, 1)) {
                for (int index = 1; index <= 300; index++) {
                    add(large, index);
                }
            }
            store.database().db.compactRange();
            disk.fillUp();
            assertThatThrownBy(() -> add(small, 1)).hasStackTraceContaining(StorageFullException.class.getName());

            store.database().delete(1, 1, () -> false);

            assertThat(disk.path().toFile().getUsableSpace()).isGreaterThan(250L * ROW_BYTES);
            add(small, 1);
            store.reclaim();
            assertThat(store.database().files.directory.ballast()).isNotEmptyFile();
        }
    }

    @Test
    void deletionFreesADiskThatBatchesLargerThanTheBallastHaveFilled(@TempDir Path scratch) throws Exception {
        List<byte[]> batch = Collections.nCopies(100, new byte[0]);
        try (SmallDisk disk = SmallDisk.mount(scratch, 64);
                SharedRocksDb store = SharedRocksDb.open(disk.path(), Replicas.MEMORY_BYTES);
                ManagedStateMachine small = open(store, 2)) {
            assertThat(store.database().files.directory.ballast().toFile().length())
                    .isBetween(1L, (long) batch.size() * ROW_BYTES / 2);
            try (ManagedStateMachine large = open(store, 1)) {
                for (int index = 1; index <= 300; index++) {
                    add(large, index);
                }
                store.database().db.compactRange();
                // One batch fits into the WAL, but not into a table file as well.
                long fillerBytes = disk.path().toFile().getUsableSpace() - 110L * ROW_BYTES;
                Files.write(disk.path().resolve("filler"), new byte[Math.toIntExact(fillerBytes)]);
                assertThatThrownBy(() -> {
                            large.update(new CommandList(301, batch));
                            large.update(new CommandList(401, batch));
                        })
                        .hasStackTraceContaining(StorageFullException.class.getName());
            }

            store.database().delete(1, 1, () -> false);

            // The files of a running compaction are not dropped at once.
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() ->
                            assertThat(disk.path().toFile().getUsableSpace()).isGreaterThan(200L * ROW_BYTES));
            add(small, 1);
            assertThat(small.lookup("rows")).isEqualTo(1);
        }
    }

    @Test
    void openWithoutRoomOrBallastNamesTheBytesAndWritesNothing(@TempDir Path root) throws Exception {
        Path state;
        try (SharedRocksDb store = SharedRocksDb.open(root, Replicas.MEMORY_BYTES)) {
            state = store.database().directory;
        }
        List<Path> before = Directories.list(state);
        var full = new RocksDbStores(
                root, Replicas.MEMORY_BYTES, new RowBudget(0), options -> {}, () -> new Disk(1_000, 1 << 20));

        assertThatThrownBy(() -> SharedRocksDb.open(root, full))
                .hasMessageContainingAll("has 1000 bytes free, and the open needs", "free space");

        assertThat(Directories.list(state)).isEqualTo(before);
    }

    @Test
    void fullDiskFailsWritesKeepsReadsAndResumes(@TempDir Path scratch) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(scratch, 64)) {
            try (SharedRocksDb store = SharedRocksDb.open(disk.path(), Replicas.MEMORY_BYTES);
                    ManagedStateMachine first = open(store, 1);
                    ManagedStateMachine second = open(store, 2)) {
                add(first, 1);
                add(second, 1);
                disk.fillUp();

                assertThatThrownBy(() -> add(first, 2)).hasStackTraceContaining(StorageFullException.class.getName());
                assertThatThrownBy(second::sync).isInstanceOf(StorageFullException.class);
                assertThat(second.durableIndex()).isZero();
                assertThat(first.lookup("rows")).isEqualTo(1);

                disk.free();
                await().atMost(Duration.ofSeconds(60))
                        .ignoreExceptionsInstanceOf(StorageFullException.class)
                        .untilAsserted(second::sync);
                add(second, 2);
            }
            try (SharedRocksDb store = SharedRocksDb.open(disk.path(), Replicas.MEMORY_BYTES);
                    ManagedStateMachine first = open(store, 1);
                    ManagedStateMachine second = open(store, 2)) {
                assertThat(first.lookup("rows")).isEqualTo(1);
                assertThat(second.lookup("rows")).isEqualTo(2);
            }
        }
    }
}

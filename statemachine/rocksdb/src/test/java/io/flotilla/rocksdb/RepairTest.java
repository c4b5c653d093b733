package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static io.flotilla.rocksdb.Replica.noise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;
import org.rocksdb.SstFileReader;

/** The open of a shared store that has met damage. It starts with two groups in one table file. */
@Tag("slow")
class RepairTest {
    private static final int ROWS = 200;

    /** Each command adds a row. The answer is the number of rows that a get finds. */
    private static final class Rows implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView store) {
            store.put(key(command.index()), noise(command.index(), 5_000));
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView store) {
            return LongStream.rangeClosed(1, ROWS)
                    .filter(row -> store.get(key(row)) != null)
                    .count();
        }
    }

    private final Path root;
    private final ReplicaDirectory directory;

    RepairTest(@TempDir Path root) {
        this.root = root;
        this.directory = ReplicaDirectory.ofSharedStore(root);
    }

    @BeforeEach
    void fill() throws Exception {
        try (SharedRocksDb store = open()) {
            for (int group = 1; group <= 2; group++) {
                try (ManagedStateMachine machine = open(store, group)) {
                    machine.update(new CommandList(1, Collections.nCopies(ROWS, new byte[0])));
                }
            }
            store.database().flush();
        }
    }

    private SharedRocksDb open() {
        return SharedRocksDb.open(root, 64 << 20);
    }

    private static ManagedStateMachine open(SharedRocksDb store, long group) throws Exception {
        ManagedStateMachine machine = store.factory((id, replica) -> new Rows()).make(group, 1);
        machine.open(() -> false);
        return machine;
    }

    private static long rows(SharedRocksDb store, long group) throws Exception {
        try (ManagedStateMachine machine = open(store, group)) {
            return (Long) Objects.requireNonNull(machine.lookup(""));
        }
    }

    private Path table() throws IOException {
        Path state = directory.openLive();
        return state.resolve(new DatabaseFiles(state).endingWith(".sst").get(0));
    }

    private void damageAndDeleteSecondGroup() throws Exception {
        FileKind.flip(table(), Files.size(table()) * 3 / 4 * Byte.SIZE);
        try (SharedRocksDb store = open()) {
            assertThatThrownBy(() -> rows(store, 2)).isInstanceOf(DamagedStateException.class);
            store.database().delete(2, 1, () -> false);
        }
    }

    @Test
    void markOfAPassingErrorGoesWithoutACopy() throws Exception {
        directory.markDamaged("a read has failed once");

        open().close();

        assertThat(directory.damageMark()).isNull();
        assertThat(directory.live()).isEqualTo("initial");
    }

    @Test
    void damagedFilterCostsNoGroup() throws Exception {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(table().toString());
            FileKind.flip(table(), (reader.getTableProperties().getDataSize() + 10) * Byte.SIZE);
        }
        directory.markDamaged("a get has failed");

        try (SharedRocksDb store = open()) {
            assertThat(rows(store, 1)).isEqualTo(ROWS);
            assertThat(rows(store, 2)).isEqualTo(ROWS);
        }
        assertThat(directory.damageMark()).isNull();
        assertThat(directory.live()).startsWith("repaired");
    }

    @Test
    void copyThatDoesNotFitWaitsForTheNamedSpace() throws Exception {
        damageAndDeleteSecondGroup();
        var small =
                new RocksDbStores(root, 64 << 20, new RowBudget(0), options -> {}, () -> new Disk(1 << 20, 1 << 19));

        try (SharedRocksDb store = SharedRocksDb.open(root, small)) {
            assertThat(store.database().files.damage.describe())
                    .containsPattern("needs [0-9]{7} free bytes, but the disk had 1048576; free space, and restart");
            assertThat(rows(store, 1)).isEqualTo(ROWS);
        }
        try (SharedRocksDb store = open()) {
            assertThat(store.database().files.damage.describe()).isNull();
            assertThat(rows(store, 1)).isEqualTo(ROWS);
            assertThat(rows(store, 2)).isZero();
        }
    }

    @Test
    void markedStoreOnALowDiskNamesItsReplacement() throws Exception {
        FileKind.flip(table(), Files.size(table()) * 3 / 4 * Byte.SIZE);
        directory.markDamaged("a read has failed");
        var low = new RocksDbStores(root, 64 << 20, new RowBudget(0), options -> {}, () -> new Disk(1 << 20, 8 << 20));

        try (SharedRocksDb store = SharedRocksDb.open(root, low)) {
            assertThat(store.database().files.damage.describe()).contains("Enlarge the disk, or replace the store");
        }
    }

    @Test
    void secondOpenChangesNothingInAMarkedStore() throws Exception {
        try (SharedRocksDb store = open()) {
            directory.markDamaged("a read has failed");

            assertThatThrownBy(this::open).hasMessageContaining("is open already");

            assertThat(directory.damageMark()).isNotNull();
            assertThat(rows(store, 1)).isEqualTo(ROWS);
        }
    }
}

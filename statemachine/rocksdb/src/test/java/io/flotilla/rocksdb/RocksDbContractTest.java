package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Notes.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.StateHash;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.CrashDisk;
import io.flotilla.statemachine.testkit.DirectoryStateMachineContract;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.CompressionType;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;

@Tag("long")
class RocksDbContractTest extends DirectoryStateMachineContract {
    private static final long MEMORY_BYTES = 16 << 20;

    private final List<RocksDbStores> opened = new ArrayList<>();

    @AfterEach
    void closeStores() {
        opened.forEach(RocksDbStores::close);
    }

    private RocksDbStores stores(Path directory) {
        opened.add(new RocksDbStores(directory, MEMORY_BYTES));
        return opened.get(opened.size() - 1);
    }

    @Override
    protected StateMachineFactory factory(Path directory) {
        return stores(directory).factory((group, replica) -> new Notes());
    }

    @Override
    protected byte[] command(int number) {
        return bytes("k" + number % 13 + (number % 5 == 4 ? "" : "=" + number));
    }

    @Override
    protected Object query(int number) {
        return "all";
    }

    @Override
    protected CrashDisk crashDisk(Path scratch) throws Exception {
        return CrashDisk.powerFailure(scratch, 16);
    }

    private static ManagedStateMachine open(StateMachineFactory factory, long group) throws Exception {
        ManagedStateMachine machine = factory.make(group, 1);
        machine.open(() -> false);
        return machine;
    }

    private static CommandList commands(long firstIndex, String... texts) {
        return new CommandList(firstIndex, Stream.of(texts).map(Notes::bytes).toList());
    }

    @Test
    void scanSeesTheBatchsWritesWithinItsBounds(@TempDir Path directory) throws Exception {
        List<String> seen = new ArrayList<>();
        StateMachineFactory factory = stores(directory).factory((group, replica) -> new Notes() {
            @Override
            public Result update(Command command, WriteView store) {
                Result result = super.update(command, store);
                seen.add(list(store, "b", "e", 2));
                return result;
            }
        });
        try (ManagedStateMachine machine = open(factory, 1)) {
            machine.update(commands(1, "=empty", "b=1", "e=1"));
            machine.update(commands(4, "d=2", "c=2", "b"));

            assertThat(seen).containsExactly("", "b=1", "b=1", "b=1 d=2", "b=1 c=2", "c=2 d=2");
            assertThat(machine.lookup("all")).isEqualTo("=empty c=2 d=2 e=1");
        }
    }

    @Test
    void viewThatOutlivesItsCallThrows(@TempDir Path directory) throws Exception {
        List<ReadView> leaked = new ArrayList<>();
        StateMachineFactory factory = stores(directory).factory((group, replica) -> new Notes() {
            @Override
            public Object lookup(Object query, ReadView store) {
                return leaked.add(store);
            }
        });
        try (ManagedStateMachine machine = open(factory, 1)) {
            machine.lookup("all");
        }
        assertThatThrownBy(() -> leaked.get(0).get(bytes("k"))).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> leaked.get(0).scan(bytes("k"), null, 1)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> leaked.get(0).scanPrefix(bytes("k"), (key, value) -> true))
                .isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> leaked.get(0).scanBackward(bytes("k"), null, (key, value) -> true))
                .isInstanceOf(IllegalStateException.class);
        assertThat(leaked.get(0)).isNotInstanceOf(AutoCloseable.class);
    }

    @Test
    void hashThatOutlivesItsDatabaseThrows(@TempDir Path directory) throws Exception {
        StateHash hash;
        try (ManagedStateMachine machine = open(factory(directory), 1)) {
            hash = (StateHash) Objects.requireNonNull(machine.lookup(StateHash.QUERY));
        }
        assertThatThrownBy(() -> hash.compute(() -> false)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void groupsShareTheMemoryLimitWhileFlushesAreSlow(@TempDir Path directory) throws Exception {
        RocksDB.loadLibrary();
        RateLimiter slowDisk = new RateLimiter(20 << 20);
        RocksDbStores stores = new RocksDbStores(
                directory,
                MEMORY_BYTES,
                options -> options.setRateLimiter(slowDisk).setCompressionType(CompressionType.NO_COMPRESSION));
        opened.add(stores);
        StateMachineFactory factory = stores.factory((group, replica) -> new Notes() {
            @Override
            public Result update(Command command, WriteView store) {
                store.put(command.copyBytes(), new byte[100_000]);
                return Result.NONE;
            }
        });
        List<ManagedStateMachine> machines = new ArrayList<>();
        for (int group = 0; group < 20; group++) {
            machines.add(open(factory, group));
        }
        long peakBytes = 0;
        for (int index = 1; index <= 30; index++) {
            for (ManagedStateMachine machine : machines) {
                machine.update(commands(index, "key " + index));
                peakBytes = Math.max(peakBytes, stores.usedMemoryBytes());
            }
        }

        // The groups have written 60 MB, and none has filled a memtable of its own.
        assertThat(peakBytes).isBetween(1L << 20, MEMORY_BYTES * 5 / 4);
        stores.close(); // the databases may outlive it
        for (ManagedStateMachine machine : machines) {
            machine.update(commands(31, "last"));
            machine.close();
        }
        slowDisk.close();
    }

    @Test
    void memtablesOfIdleGroupsAreFlushedAtTheLimit(@TempDir Path directory) throws Exception {
        List<ManagedStateMachine> machines = new ArrayList<>();
        try (var stores = new RocksDbStores(directory, 8 << 20)) {
            StateMachineFactory factory = stores.factory((group, replica) -> new Notes());
            // Each takes 100 KB, and is never written again.
            for (int group = 0; group < 100; group++) {
                machines.add(open(factory, group));
                machines.get(group).update(commands(1, "key=" + "x".repeat(100_000)));

                assertThat(stores.usedMemoryBytes()).isLessThanOrEqualTo(8 << 20);
            }
        } finally {
            for (ManagedStateMachine machine : machines) {
                machine.close();
            }
        }
    }

    @Test
    void checkpointIsCompleteDuringFlushesAndCompactions(@TempDir Path directory) throws Exception {
        try (var stores = new RocksDbStores(
                        directory,
                        MEMORY_BYTES,
                        options -> options.setWriteBufferSize(64 << 10)
                                .setMaxManifestFileSize(1000)
                                .setLevel0FileNumCompactionTrigger(2));
                ManagedStateMachine source = open(stores.factory((group, replica) -> new Notes()), 1);
                ManagedStateMachine copy = open(stores.factory((group, replica) -> new Notes()), 2)) {
            for (int index = 1; index <= 200; index++) {
                source.update(commands(
                        index, "k" + index % 30 + "=" + Integer.toString(index).repeat(10_000)));
                if (index % 7 == 0) {
                    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
                    source.saveSnapshot(source.prepareSnapshot(), snapshot, (id, path, metadata) -> {}, () -> false);
                    copy.recoverFromSnapshot(new ByteArrayInputStream(snapshot.toByteArray()), List.of(), () -> false);

                    assertThat(copy.open(() -> false)).isEqualTo(index);
                    assertThat(copy.lookup("all")).isEqualTo(source.lookup("all"));
                }
            }
        }
    }

    @Test
    void optionsCanBeAdjustedUnlessTheyEndangerTheState(@TempDir Path directory) throws Exception {
        try (var plain = new RocksDbStores(
                        directory,
                        MEMORY_BYTES,
                        options -> options.setCompressionType(CompressionType.NO_COMPRESSION));
                var elsewhere = new RocksDbStores(directory, MEMORY_BYTES, options -> options.setWalDir("wal"));
                ManagedStateMachine refused =
                        elsewhere.factory((group, replica) -> new Notes()).make(2, 1)) {
            open(plain.factory((group, replica) -> new Notes()), 1).close();
            assertThatThrownBy(() -> refused.open(() -> false)).hasMessageContaining("leave walDir");
        }
    }
}

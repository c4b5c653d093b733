package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.managed.ManagedStorage;
import io.flotilla.statemachine.testkit.CommandList;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** RocksDB limits writes to 16 MB/s while level 0 has 20 files. It stops them only at 36. */
@Tag("slow")
class SharedSlowdownTest {
    private static final class Rows implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView store) {
            store.put(new byte[1], command.copyBytes());
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView store) {
            return 0;
        }
    }

    private final AtomicLong freeBytes = new AtomicLong(100 << 20);

    /** At first the disk has no room for a compaction. */
    private SharedRocksDb open(Path root) {
        return SharedRocksDb.open(
                root,
                new RocksDbStores(
                        root, 64 << 20, new RowBudget(0), options -> {}, () -> new Disk(freeBytes.get(), 1 << 30)));
    }

    @Test
    void openEndsDuringAStall(@TempDir Path root) throws Exception {
        try (SharedRocksDb store = open(root);
                ManagedStateMachine machine =
                        store.factory((group, replica) -> new Rows()).make(1, 1)) {
            machine.open(() -> false);
            for (long index = 1; !store.database().isStalled(); index++) {
                machine.update(new CommandList(index, List.of(new byte[1])));
                store.database().flush();
            }
        }

        CompletableFuture<Boolean> ended = CompletableFuture.runAsync(
                        () -> open(root).close(), task -> new Thread(task).start())
                .handle((opened, failure) -> true);

        try {
            assertThat(ended).succeedsWithin(Duration.ofSeconds(40));
        } finally {
            freeBytes.set(100L << 30);
            ended.get(30, TimeUnit.SECONDS);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 100_000})
    void writesContinueDuringASlowdown(int rowBytes, @TempDir Path root) throws Exception {
        try (SharedRocksDb store = open(root);
                ManagedStateMachine machine =
                        store.factory((group, replica) -> new Rows()).make(1, 1)) {
            SharedDatabase database = store.database();
            machine.open(() -> false);
            long index = 0;
            while (database.db.getLongProperty("rocksdb.actual-delayed-write-rate") == 0) {
                machine.update(new CommandList(++index, List.of(new byte[1])));
                database.flush();
            }
            assertThat(database.isStalled()).isFalse();

            long first = index + 1;
            CompletableFuture<Boolean> written = new CompletableFuture<>();
            new Thread(() -> {
                        try {
                            for (int i = 0; i < 10; i++) {
                                machine.update(new CommandList(first + i, List.of(new byte[rowBytes])));
                            }
                            written.complete(true);
                        } catch (Exception e) {
                            written.completeExceptionally(e);
                        }
                    })
                    .start();
            try {
                assertThat(written).succeedsWithin(Duration.ofSeconds(40));
            } finally {
                Objects.requireNonNull(ManagedStorage.of(machine)).onStopping();
            }
        }
    }
}

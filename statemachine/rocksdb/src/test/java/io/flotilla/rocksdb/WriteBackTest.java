package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rocksdb.RocksDB;

/** The write-backs and syncs that run beside the next batches. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WriteBackTest extends Replicas {
    /** A quarter holds changed rows, so a write-back starts at 50,000 bytes. */
    private static final long CACHE_BYTES = 400_000;

    private final DeferredTasks tasks = new DeferredTasks();
    private final RowBudget budget = tasks.budget(CACHE_BYTES, RecentRows::new);

    private Replica openWith(RowBudget rows) throws IOException {
        return open(closeLater(new RocksDbStores(root, MEMORY_BYTES, rows, options -> {})), "a");
    }

    private Replica afterACrash(Replica replica) throws IOException {
        return closeLater(new Replica(
                stableStores(), copyAsAfterACrash(replica.directory, Files.createTempDirectory(root, "crash"))));
    }

    @Test
    void updatesAndLookupsContinueWhileAWriteBackHangs() throws Exception {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        Replica replica = openWith(new RowBudget(CACHE_BYTES, bytes -> new RecentRows(bytes) {
            @Override
            void advance(Owner owner, List<ChangedRows.Row> rows, long version) {
                started.complete(true);
                released.join();
                super.advance(owner, rows, version);
            }
        }));
        closeLater(() -> released.complete(true));
        replica.fill(0, 50, 1_000);
        started.join();

        replica.update(store -> store.deleteRange(key(0), null, 20));
        replica.fill(45, 55, 10);
        assertThat(replica.adapter.durableIndex()).isZero();
        assertThat(replica.count()).isEqualTo(35);

        released.complete(true);
        assertThat(replica.adapter.durableIndex()).isEqualTo(3);
        assertThat(afterACrash(replica).hash()).isEqualTo(replica.hash());
        assertThat(replica.count()).isEqualTo(35);
    }

    @Test
    void durableIndexExcludesTheBatchesAfterTheStartOfItsSync() throws Exception {
        Replica replica = openWith(budget);
        replica.fill(0, 1, 10);
        assertThat(replica.adapter.durableIndex()).isZero();
        assertThat(afterACrash(replica).index).isZero();

        replica.fill(1, 2, 10);
        tasks.runAll();

        assertThat(afterACrash(replica).count()).isEqualTo(1);
        assertThat(replica.adapter.durableIndex()).isEqualTo(1);
    }

    @Test
    void heapAndQueueStayBoundedWhileTheSharedThreadsAreOccupied() throws Exception {
        Replica replica = openWith(budget);
        for (int batch = 1; batch <= 100; batch++) {
            replica.fill(10L * batch, 10L * batch + 10, 1_000);
            assertThat(replica.adapter.unflushedBytes()).isLessThan(CACHE_BYTES / 4);
            if (batch % 25 == 0) {
                assertThat(replica.adapter.durableIndex())
                        .isEqualTo(batch - 25)
                        .isLessThanOrEqualTo(afterACrash(replica).index);
            }
        }
        assertThat(tasks.queued).hasSize(2);
        assertThat(replica.count()).isEqualTo(1_000);
    }

    @Test
    void updatesAndSyncsContinueWhileNoThreadCanStart() throws Exception {
        AtomicBoolean atLimit = new AtomicBoolean(true);
        Executor pool = task -> {
            if (atLimit.get()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            tasks.execute(task);
        };
        Replica replica = openWith(new RowBudget(CACHE_BYTES, RecentRows::new, BloomBits::new, pool, pool));
        assertThatCode(() -> replica.fill(0, 50, 1_000)).doesNotThrowAnyException();
        assertThat(replica.adapter.durableIndex()).isZero();
        assertThat(replica.adapter.durableIndex()).isEqualTo(1);
        assertThat(afterACrash(replica).count()).isEqualTo(50);

        atLimit.set(false);
        replica.fill(50, 100, 1_000);
        assertThat(replica.adapter.durableIndex()).isEqualTo(1);
        tasks.runAll();
        assertThat(afterACrash(replica).count()).isEqualTo(100);
    }

    @Test
    void closeWritesBothLayersAndQueuedTasksLeaveTheDatabaseAlone() throws Exception {
        Replica replica = openWith(budget);
        replica.fill(0, 2, 10);
        assertThat(replica.adapter.durableIndex()).isZero();
        replica.fill(1, 3, 10);
        replica.close();
        tasks.runAll();

        assertThat(budget.heapBytes()).isZero();
        assertThat(open("a").count()).isEqualTo(3);
    }

    @Test
    void failedBackgroundWriteFailsTheNextCommitAndSync() throws Exception {
        open("a").close();
        try (RocksDB db = RocksDB.openReadOnly(root.resolve("a").toString());
                RowCache cache = new RowCache(db, root, budget, new Garbage(false))) {
            WalSync sync = new WalSync(cache, () -> {}, tasks);
            RowCacheTest.put(cache, 1, 10);
            assertThat(sync.advance(1)).isZero();
            tasks.runAll();

            assertThatThrownBy(() -> RowCacheTest.put(cache, 2, 10)).isInstanceOf(UncheckedIOException.class);
            assertThat(sync.advance(1)).isZero();
            assertThatThrownBy(sync::sync).isInstanceOf(UncheckedIOException.class);
        }
    }

    @Test
    void closeReportsAFailedBackgroundWriteAndFreesTheDatabase() throws Exception {
        RuntimeException failure = new IllegalStateException("planted");
        Replica replica = openWith(tasks.budget(CACHE_BYTES, bytes -> new RecentRows(bytes) {
            @Override
            void advance(Owner owner, List<ChangedRows.Row> rows, long version) {
                throw failure;
            }
        }));
        replica.fill(0, 50, 1_000);
        tasks.runAll();

        assertThatThrownBy(replica::close).hasMessageContaining("planted").hasCause(failure);
        assertThat(open("a").count()).isEqualTo(50);
    }

    @Test
    void failedFsyncIsNeverRetried() throws Exception {
        RuntimeException failure = new UncheckedIOException(new IOException("planted"));
        AtomicInteger fsyncs = new AtomicInteger();
        Runnable failsOnce = () -> {
            if (fsyncs.incrementAndGet() == 1) {
                throw failure;
            }
        };
        open("a").close();
        try (RocksDB db = RocksDB.open(root.resolve("a").toString());
                RowCache cache = new RowCache(db, root, budget, new Garbage(false))) {
            WalSync sync = new WalSync(cache, failsOnce, tasks);
            RowCacheTest.put(cache, 1, 10);
            assertThat(sync.advance(1)).isZero();
            tasks.runAll();

            assertThat(sync.advance(1)).isZero();
            assertThatThrownBy(sync::sync).isSameAs(failure);
            assertThat(fsyncs).hasValue(1);
            assertThat(sync.failure()).isSameAs(failure);
        }
    }
}

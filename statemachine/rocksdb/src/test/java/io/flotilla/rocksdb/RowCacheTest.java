package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.CommandFailedException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDB;

@Tag("slow")
class RowCacheTest extends Replicas {
    private static final int ACCOUNTS = 16;

    private RocksDbStores storesWith(long cacheBytes) {
        return closeLater(
                new RocksDbStores(root, MEMORY_BYTES, cacheBytes, options -> options.setDisableAutoCompactions(true)));
    }

    private static long number(ReadView store, long key) {
        byte[] value = store.get(key(key));
        return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    /** Each batch adds one to an account, and stores the total. */
    @ParameterizedTest
    @ValueSource(longs = {0, 2_000, 1 << 20})
    void concurrentLookupsSeeOneRecentPointInTime(long cacheBytes) throws Exception {
        RocksDbStores stores = storesWith(cacheBytes);
        Replica replica = open(stores, "a");
        AtomicBoolean done = new AtomicBoolean();
        AtomicLong committed = new AtomicLong();
        Callable<Object> lookup = () -> {
            long least = committed.get();
            return replica.read(store -> {
                long got = 0;
                long scanned = 0;
                for (int account = 0; account < ACCOUNTS; account++) {
                    got += number(store, account);
                }
                for (ReadView.Entry entry : store.scan(key(0), key(ACCOUNTS), ACCOUNTS)) {
                    scanned += ByteBuffer.wrap(entry.value()).getLong();
                }
                return assertThat(number(store, ACCOUNTS))
                        .isEqualTo(got)
                        .isEqualTo(scanned)
                        .isGreaterThanOrEqualTo(least);
            });
        };
        List<FutureTask<Object>> others = new ArrayList<>();
        for (Callable<Object> call : List.of(lookup, lookup, replica::hash)) {
            others.add(repeatUntil(done, call));
        }
        try {
            SplittableRandom random = new SplittableRandom(1);
            for (int batch = 0; batch < 5_000; batch++) {
                int account = random.nextInt(ACCOUNTS);
                replica.update(store -> {
                    store.put(key(account), key(number(store, account) + 1));
                    store.put(key(ACCOUNTS), key(number(store, ACCOUNTS) + 1));
                });
                committed.incrementAndGet();
            }
        } finally {
            done.set(true);
            for (FutureTask<Object> other : others) {
                other.get();
            }
        }
        lookup.call();
    }

    private static FutureTask<Object> repeatUntil(AtomicBoolean done, Callable<Object> call) {
        FutureTask<Object> task = new FutureTask<>(() -> {
            while (!done.get()) {
                call.call();
            }
            return true;
        });
        new Thread(task).start();
        return task;
    }

    @Test
    void callThatOutlivesItsDatabaseFailsWithoutTouchingIt() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica first = open(stores, "a");
        first.fill(0, 3, 10);
        assertThatThrownBy(() -> first.update(store -> {
                    first.close();
                    store.get(key(7));
                }))
                .hasMessageContaining("is closed");
        assertThat(reopen(stores, first).count()).isEqualTo(3);
    }

    @Test
    void scanThatOutlivesItsDatabaseEnds() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica first = open(stores, "a");
        first.fill(0, 100, 10_000);
        Replica second = reopen(stores, first);
        assertThatThrownBy(() -> second.update(store -> store.scan(key(0), null, (key, value) -> {
                    second.close();
                    return true;
                })))
                .hasMessageContaining("is closed");
    }

    @Test
    void runningBatchesShareOneAllowance() {
        RowBudget budget = new RowBudget(0);
        budget.countBatch(1);
        assertThat(budget.partBytes()).isEqualTo(4 << 20);
        IntStream.range(1, 32).forEach(batch -> budget.countBatch(1));
        assertThat(budget.partBytes()).isEqualTo(512 << 10);
    }

    @Test
    void callersCannotChangeACachedValue() throws Exception {
        Replica replica = open("a");
        byte[] value = {7};
        replica.update(store -> store.put(key(1), value));
        value[0] = 8;
        for (int round = 0; round < 5; round++) {
            replica.update(store -> {
                assertThat(Objects.requireNonNull(store.get(key(1)))[0]++).isEqualTo((byte) 7);
                ReadView.Entry entry = store.scan(key(0), null, 1).get(0);
                assertThat(entry.value()[0]++).isEqualTo((byte) 7);
                assertThat(entry.key()[7]++).isEqualTo((byte) 1);
            });
            replica.adapter.sync();
        }
    }

    @Test
    void rowThatIsReadOftenStaysOnTheHeapThroughWritesAndOtherReads() throws Exception {
        RocksDbStores stores = storesWith(100_000);
        Replica replica = open(stores, "a");
        replica.fill(0, 1_000, 1_000);
        for (int number = 1; number < 1_000; number++) {
            byte[] other = key(number);
            replica.update(store -> {
                assertThat(store.get(key(0))).isNotNull();
                store.put(key(0), other);
                assertThat(store.get(other)).isEqualTo(store.get(other));
            });
            replica.adapter.sync();
            assertThat(stores.metric(RocksDbMetric.ROW_CACHE_BYTES)).isLessThanOrEqualTo(100_000);
        }
        assertThat(stores.metric(RocksDbMetric.ROW_CACHE_HITS)).isGreaterThan(990);
        assertThat(stores.metric(RocksDbMetric.ROW_CACHE_MISSES)).isBetween(1_990.0, 2_010.0);
    }

    @Test
    void rowThatOutgrowsTheCacheIsReadFromRocksDb() throws Exception {
        Replica replica = open(storesWith(10_000), "a");
        for (int size : new int[] {10, 5_000, 20}) {
            replica.fill(0, 1, size);
            replica.adapter.sync();
            for (int read = 0; read < 3; read++) {
                assertThat(replica.<byte[]>read(store -> Objects.requireNonNull(store.get(key(0)))))
                        .hasSize(size);
            }
        }
    }

    @Test
    void groupsShareTheBudgetAndIdleOnesGiveItBack() throws Exception {
        RocksDbStores stores = storesWith(400_000);
        List<Replica> replicas = new ArrayList<>();
        for (int group = 0; group < 8; group++) {
            replicas.add(open(stores, "g" + group));
            replicas.get(group).fill(0, 30, 1_000);
            assertThat(stores.metric(RocksDbMetric.ROW_CACHE_BYTES)).isLessThanOrEqualTo(100_000);
        }
        for (Replica replica : replicas) {
            replica.adapter.sync();
        }

        assertThat(stores.metric(RocksDbMetric.ROW_CACHE_BYTES)).isZero();
        for (Replica replica : replicas) {
            assertThat(replica.count()).isEqualTo(30);
        }
    }

    @Test
    void syncStoresTheIndexOfABatchWithoutWrites() throws Exception {
        Replica replica = open("a");
        replica.fill(0, 1, 1);
        replica.update(store -> {});
        replica.adapter.sync();
        copyAsAfterACrash(replica.directory, Files.createDirectory(root.resolve("b")));

        assertThat(open("b").index).isEqualTo(2);
    }

    @Test
    void eachCommandHasItsOwnSavepointAndAFailedBatchLeavesNothing() throws Exception {
        Replica replica = open("a");
        AtomicLong commands = new AtomicLong();
        replica.update(3, store -> {
            store.put(key(commands.incrementAndGet()), key(0));
            if (commands.get() == 2) {
                store.delete(key(1));
                store.rollbackToSavepoint();
            }
        });
        assertThatThrownBy(() -> replica.update(2, store -> {
                    store.deleteRange(key(0), null, 1);
                    if (commands.incrementAndGet() == 5) {
                        throw new IllegalArgumentException("a bug");
                    }
                }))
                .isInstanceOf(CommandFailedException.class);

        Replica reopened = reopen(stableStores(), replica);
        assertThat(reopened.index).isEqualTo(3);
        assertThat(reopened.<List<ReadView.Entry>>read(store -> store.scan(key(0), null, 9)))
                .extracting(ReadView.Entry::key)
                .containsExactly(key(1), key(3));
    }

    @Test
    void failedWriteBackKeepsTheCommittedStateAndFailsAllLaterWrites() throws Exception {
        open("a").close();
        RowBudget budget = new RowBudget(4_000);
        try (RocksDB db = RocksDB.openReadOnly(root.resolve("a").toString());
                RowCache cache = new RowCache(db, root, budget, new Garbage(false))) {
            put(cache, 1, 10);
            assertThatThrownBy(() -> put(cache, 2, 5_000)).isInstanceOf(UncheckedIOException.class);
            assertThatThrownBy(() -> put(cache, 3, 10)).isInstanceOf(UncheckedIOException.class);
            assertThatThrownBy(cache::writeBack).isInstanceOf(UncheckedIOException.class);

            SnapshotView view = new SnapshotView(cache, cache.retain());
            assertThat(view.scan(key(0), null, 9)).hasSize(1);
            view.release();
        }
        assertThat(budget.heapBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lackOfHeapInAWriteBackLeavesRowsAndIndexTogether(boolean published) throws Exception {
        open("a").close();
        Runnable fail = () -> {
            throw new OutOfMemoryError("planted");
        };
        try (RocksDB db = RocksDB.open(root.resolve("a").toString())) {
            RowBudget budget = new RowBudget(4_000, bytes -> new RecentRows(bytes) {
                @Override
                void advance(Owner owner, List<ChangedRows.Row> changed, long version) {
                    if (!published && version == 2) {
                        fail.run();
                    }
                    super.advance(owner, changed, version);
                }
            });
            try (RowCache cache = new RowCache(db, root, budget, new Garbage(false))) {
                cache.afterEachWrite(bytes -> fail.run());
                put(cache, 1, 10);
                assertThatThrownBy(() -> put(cache, 2, 5_000)).isInstanceOf(OutOfMemoryError.class);
            }
            assertThat(db.get(KeySpace.WHOLE.stored(key(2)))).isNotNull();
            assertThat(LastApplied.readFrom(db).index()).isEqualTo(2);
        }
    }

    static void put(RowCache cache, long index, int valueBytes) {
        BatchView batch = new BatchView(cache, cache.retain());
        try {
            batch.put(key(index), new byte[valueBytes]);
            batch.commit(new LastApplied(index, 0));
        } finally {
            batch.release();
        }
    }

    /** The runs of deleted keys are longer than a cursor looks ahead. */
    @Test
    void scansMergeChangedRowsAmongManyDeletedKeys() throws Exception {
        Replica replica = open("a");
        replica.fill(0, 5_000, 1);
        replica.update(store -> {
            store.deleteRange(key(0), key(2_000), 5_000);
            store.deleteRange(key(2_002), null, 5_000);
        });
        replica.adapter.sync();
        replica.update(store -> {
            List.of(500, 1_000, 3_000, 4_000).forEach(number -> store.put(key(number), key(0)));
            List.of(1_000, 2_001, 4_500).forEach(number -> store.delete(key(number)));
        });
        List<Long> seen = new ArrayList<>();
        replica.update(store -> {
            store.scan(
                    key(0), null, (key, value) -> seen.add(ByteBuffer.wrap(key).getLong()));
            store.scanBackward(
                    key(0), null, (key, value) -> seen.add(ByteBuffer.wrap(key).getLong()));
        });
        assertThat(seen).containsExactly(500L, 2_000L, 3_000L, 4_000L, 4_000L, 3_000L, 2_000L, 500L);
    }

    @Test
    void scansFindStoredRowsAmongMoreCachedDeletesThanTheyLookAhead() throws Exception {
        Replica replica = open(storesWith(64 << 20), "a");
        replica.fill(0, 6_000, 1);
        replica.adapter.sync();
        List<Long> kept = List.of(1_500L, 1_502L, 4_000L);
        Consumer<WriteView> deletes = store -> LongStream.range(0, 6_000)
                .filter(number -> !kept.contains(number))
                .forEach(number -> store.delete(key(number)));
        replica.update(deletes::accept);
        replica.adapter.sync();
        replica.update(deletes::accept); // now both RocksDB and the cache have them
        List<Long> seen = new ArrayList<>();
        replica.update(store -> {
            store.scan(
                    key(0), null, (key, value) -> seen.add(ByteBuffer.wrap(key).getLong()));
            store.scanBackward(
                    key(0), null, (key, value) -> seen.add(ByteBuffer.wrap(key).getLong()));
        });
        assertThat(seen).containsExactly(1_500L, 1_502L, 4_000L, 4_000L, 1_502L, 1_500L);
    }

    @Test
    void estimateIncludesChangedRows() throws Exception {
        Replica replica = open(storesWith(64 << 20), "a");
        replica.fill(0, 300, 10_000);

        assertThat(replica.<Long>read(store -> store.estimateBytes(key(0), null)))
                .isBetween(2_500_000L, 3_500_000L);
    }

    @Test
    void requestedCompactionIsKnownAtOnce() throws Exception {
        RocksDbStores stores = stores(options -> {});
        open(stores, "a").update(store -> store.reclaim(key(0), null));

        assertThat(stores.compactionBytes(7)).isPositive();
    }

    @Test
    void negativeSizeIsRefused() {
        assertThatThrownBy(() -> storesWith(-1)).hasMessageContaining("rowCacheBytes must be at least 0");
    }

    @Test
    void batchThatWritesMuchIsCommittedInPartsOfWholeCommands(@TempDir Path root) throws Exception {
        try (RocksDbStores own = new RocksDbStores(root, 64 << 20)) {
            int[] commands = {0};
            try (Replica replica = new Replica(own, root.resolve("1-1"))) {
                assertThatThrownBy(() -> replica.update(100, store -> {
                            store.put(Replica.key(++commands[0]), new byte[256 << 10]);
                            if (commands[0] == 100) {
                                throw new ArithmeticException();
                            }
                        }))
                        .hasCauseInstanceOf(ArithmeticException.class);
            }
            try (Replica reopened = new Replica(own, root.resolve("1-1"))) {
                assertThat(reopened.index).isBetween(80L, 99L).isEqualTo(reopened.count());
            }
        }
    }
}

package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class KeyFilterTest extends Replicas {
    private final AtomicInteger builds = new AtomicInteger();
    private long nextAbsent = 1L << 40;

    @Test
    void absentKeysStopReachingRocksDbAlsoAfterGrowthAndARestart() throws Exception {
        RocksDbStores stores = storesWith(1 << 20);
        Replica replica = open(stores, "a");
        for (int keys : new int[] {100, 40_000, 40_001}) {
            replica = keys == 40_001 ? reopen(stores, replica) : replica;
            replica.fill(0, keys, 1);
            replica.adapter.sync();
            readAbsent(replica, 30_000);
            stores.buildFilters();

            double misses = stores.metric(RocksDbMetric.ROW_CACHE_MISSES);
            readAbsent(replica, 1_000);

            assertThat(stores.metric(RocksDbMetric.ROW_CACHE_MISSES) - misses).isLessThan(50);
            assertThat(replica.<Boolean>read(
                            store -> LongStream.range(0, keys).allMatch(each -> store.get(key(each)) != null)))
                    .isTrue();
        }
        replica.close();
        assertThat(stores.rowBudget().filterRoom()).isEqualTo(512 << 10);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4_000})
    void storeThatTheBudgetCannotCoverHasNoFilter(long cacheBytes) throws Exception {
        RocksDbStores stores = storesWith(cacheBytes);
        Replica replica = open(stores, "a");
        replica.fill(0, 20_000, 1);
        replica.adapter.sync();
        readAbsent(replica, 10_000);
        stores.buildFilters();
        readAbsent(replica, 100);

        assertThat(stores.metric(RocksDbMetric.FILTERED_GETS)).isZero();
        assertThat(stores.metric(RocksDbMetric.ROW_CACHE_BYTES)).isLessThanOrEqualTo((double) cacheBytes);
    }

    @Test
    void growingStoreGetsLayersAndLosesNoKey() throws Exception {
        RocksDbStores stores = storesThatCountBuilds(4 << 20);
        Replica replica = open(stores, "a");
        replica.fill(0, 4_000, 1);
        replica.adapter.sync();
        readAbsent(replica, 1_000);
        stores.buildFilters();
        double misses = stores.metric(RocksDbMetric.ROW_CACHE_MISSES);
        for (int keys = 4_000; keys < 100_000; keys += 2_000) {
            replica.fill(keys, keys + 2_000, 1);
            replica.adapter.sync();
            readAbsent(replica, 10);
            stores.buildFilters();
        }
        readAbsent(replica, 1_000);

        assertThat(builds).as("layers").hasValueGreaterThan(1);
        assertThat(stores.metric(RocksDbMetric.ROW_CACHE_MISSES) - misses)
                .as("too few to pay for a scan")
                .isLessThan(200);
        assertThat(replica.<Boolean>read(
                        store -> LongStream.range(0, 100_000).allMatch(each -> store.get(key(each)) != null)))
                .isTrue();
        replica.close();
        assertThat(stores.rowBudget().filterRoom()).isEqualTo(2 << 20);
    }

    @Test
    void smallStoreTakesLittleAndGivesItBackWhenIdle() throws Exception {
        RocksDbStores stores = storesWith(16 << 20);
        long room = stores.rowBudget().filterRoom();
        Replica replica = open(stores, "a");
        replica.fill(0, 100, 1);
        replica.adapter.sync();
        for (int look = 0; look < 2 * KeyFilter.MAX_IDLE_LOOKS; look++) {
            readAbsent(replica, look == 0 ? 100 : 1);
            stores.buildFilters();
            assertThat(room - stores.rowBudget().filterRoom()).isBetween(1L, 1_000L);
        }

        for (int look = 0; look < KeyFilter.MAX_IDLE_LOOKS; look++) {
            stores.buildFilters();
        }
        assertThat(stores.rowBudget().filterRoom()).isEqualTo(room);
        assertThat(replica.<Boolean>read(store -> store.get(key(0)) != null)).isTrue();

        readAbsent(replica, 100);
        stores.buildFilters();
        assertThat(stores.rowBudget().filterRoom()).isLessThan(room);
    }

    @Test
    void fewGetsDoNotTriggerAFilterBuild() throws Exception {
        RocksDbStores stores = storesWith(1 << 20);
        Replica replica = open(stores, "a");
        replica.fill(0, 20_000, 1);
        replica.adapter.sync();
        readAbsent(replica, 200);
        stores.buildFilters();

        assertThat(stores.rowBudget().filterRoom()).isEqualTo(512 << 10);
    }

    /** The budget has five bits for each key, so even a new filter is full. */
    @Test
    void fullFilterIsBuiltAgainOnlyIfTheNextIsBetter() throws Exception {
        RocksDbStores stores = storesThatCountBuilds(25_000);
        Replica replica = open(stores, "a");
        replica.fill(0, 20_000, 1);
        for (int round = 0; round < 3; round++) {
            readAbsent(replica, 20_000);
            stores.buildFilters();
        }
        assertThat(builds).hasValue(1);

        replica.update(store -> store.deleteRange(key(0), null, 20_000));
        replica.fill(20_000, 40_000, 1);
        readAbsent(replica, 20_000);
        stores.buildFilters();
        assertThat(builds).hasValue(2);
    }

    @Test
    void storeThatOutgrowsTheBudgetGivesItsFilterBack() throws Exception {
        RocksDbStores stores = storesWith(8_000);
        Replica replica = open(stores, "a");
        replica.fill(0, 2_000, 1);
        readAbsent(replica, 1_000);
        stores.buildFilters();
        assertThat(stores.rowBudget().filterRoom()).isLessThan(1_000);

        replica.fill(2_000, 40_000, 1);
        readAbsent(replica, 10_000);
        stores.buildFilters();
        assertThat(stores.rowBudget().filterRoom()).isEqualTo(4_000);
    }

    @Test
    void olderLookupKeepsAKeyThatWasDeletedBeforeTheScan() throws Exception {
        RocksDbStores stores = storesWith(1 << 20);
        Replica replica = open(stores, "a");
        replica.fill(0, 1, 1);
        replica.adapter.sync();

        byte[] value = replica.read(old -> {
            FutureTask<Object> later = new FutureTask<>(() -> {
                replica.update(store -> store.delete(key(0)));
                replica.adapter.sync();
                readAbsent(replica, 200);
                stores.buildFilters();
                readAbsent(replica, 10);
                return true;
            });
            later.run();
            assertThat(later).succeedsWithin(Duration.ZERO);
            return Objects.requireNonNull(old.get(key(0)));
        });

        assertThat(value).hasSize(1);
        assertThat(stores.metric(RocksDbMetric.FILTERED_GETS)).isPositive();
    }

    /** Keys come and go, so the small filter fills and is built again, while each batch is written back. */
    @Test
    void buildsBesideWritesLoseNoKeyAndLeaveTheSameHash() throws Exception {
        RocksDbStores stores = storesThatCountBuilds(1_000);
        Replica filtered = open(stores, "a");
        Replica plain = open(storesWith(0), "b");
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> builder = CompletableFuture.runAsync(() -> {
            while (!done.get()) {
                stores.buildFilters();
                LockSupport.parkNanos(10_000);
            }
        });
        try {
            for (long next = 0; next < 3_000 || builds.get() < 5; next++) {
                assertThat(next).as("batches until five builds").isLessThan(1_000_000);
                long batch = next;
                for (Replica replica : List.of(filtered, plain)) {
                    replica.update(store -> {
                        assertThat(store.get(key(batch))).isNull();
                        store.put(key(batch), new byte[(int) (batch % 700)]);
                        if (batch >= 50) {
                            assertThat(store.get(key(batch - 1))).isNotNull();
                            assertThat(store.get(key(batch - 50))).isNotNull();
                            store.delete(key(batch - 50));
                        }
                    });
                }
            }
        } finally {
            done.set(true);
            builder.join();
        }

        assertThat(stores.metric(RocksDbMetric.FILTERED_GETS)).isPositive();
        assertThat(filtered.hash()).isEqualTo(plain.hash());
    }

    private RocksDbStores storesWith(long cacheBytes) {
        return closeLater(new RocksDbStores(root, MEMORY_BYTES, cacheBytes, options -> {}));
    }

    private RocksDbStores storesThatCountBuilds(long cacheBytes) {
        RowBudget budget = new RowBudget(cacheBytes, RecentRows::new, words -> {
            builds.incrementAndGet();
            return new BloomBits(words);
        });
        return closeLater(new RocksDbStores(root, MEMORY_BYTES, budget, options -> {}));
    }

    private void readAbsent(Replica replica, int keys) throws Exception {
        long from = nextAbsent;
        nextAbsent += keys;
        assertThat(replica.<Boolean>read(
                        store -> LongStream.range(from, from + keys).allMatch(each -> store.get(key(each)) == null)))
                .isTrue();
    }
}

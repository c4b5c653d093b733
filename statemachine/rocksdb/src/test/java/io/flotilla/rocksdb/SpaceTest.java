package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RateLimiter;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/** Space comes back after deletes, and is estimated without compression. */
@Tag("slow")
class SpaceTest extends Replicas {
    private static final int LARGE = 100_000;

    @Test
    void fewDeletesOfLargeValuesFreeTheirFile() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica first = open(stores, "a");
        first.fill(100, 5_000, 10);
        first.fill(0, 30, LARGE);
        Replica replica = reopen(stores, first);
        replica.update(store -> LongStream.range(0, 30).forEach(number -> store.delete(key(number))));
        replica.adapter.sync();
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(500_000);
        assertThat(replica.count()).isEqualTo(4_900);
    }

    /** The new rows stay in level 0, and no single file of deleted rows earns their compaction. */
    @ParameterizedTest
    @CsvSource({"0, 45", "200, 120"})
    void deletesFreeTheirFilesInAMuchLargerLevel(int newRows, int deleted) throws Exception {
        RocksDbStores stores =
                stores(options -> options.setTargetFileSizeBase(2 << 20).setLevel0FileNumCompactionTrigger(20));
        Replica first = open(stores, "a");
        first.fill(1_000, 1_600, LARGE);
        first.update(store -> store.reclaim(key(0), null));
        stores.reclaim();
        first.fill(0, newRows, LARGE);
        Replica replica = reopen(stores, first);
        double before = stores.metric(RocksDbMetric.DISK_BYTES);

        replica.update(store -> store.deleteRange(key(1_200), null, deleted));
        replica.adapter.sync();
        stores.reclaim();

        assertThat(before - stores.metric(RocksDbMetric.DISK_BYTES)).isGreaterThan(deleted / 3.0 * LARGE);
    }

    @Test
    void smallShareIsCompactedOnlyOnRequest() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica replica = withDeletes(stores, 15);
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isGreaterThan(60.0 * LARGE);
        replica.update(store -> store.reclaim(key(0), key(15)));
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(46.0 * LARGE);
    }

    @Test
    void rowThatIsReplacedByADeleteAndAPutIsNoGarbage() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica replica = withDeletes(stores, 0);
        for (int round = 0; round < 200; round++) {
            replica.update(store -> {
                store.delete(key(7));
                store.put(key(7), Replica.noise(7, LARGE));
                store.put(key(100), Replica.noise(7, LARGE));
                store.delete(key(100));
            });
        }
        replica.adapter.sync();
        stores.reclaim();
        assertThat(garbage(stores).lastRequestId()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tombstonesOfTinyRowsAreCompactedOnceScansPassThemOften(boolean backward) throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica replica = withDeletes(stores, 0);
        replica.fill(1_000, 11_000, 1);
        replica.adapter.sync();
        replica.update(store -> store.deleteRange(key(1_001), key(10_999), 10_000));
        replica.adapter.sync();
        stores.reclaim();
        assertThat(garbage(stores).lastRequestId()).isZero();

        Replica.Query<Boolean> scan = store -> {
            if (backward) {
                store.scanBackward(key(1_000), null, (key, value) -> true);
            } else {
                store.scan(key(1_000), null, (key, value) -> true);
            }
            return true;
        };
        for (int round = 0; round < 40; round++) {
            replica.read(scan);
        }
        stores.reclaim();
        assertThat(garbage(stores).lastRequestId()).isPositive();
        // Not zero if the timer has begun the compaction, and scans have run beside it.
        long before = garbage(stores).bytesIn(Span.ALL);
        replica.read(scan);
        assertThat(garbage(stores).bytesIn(Span.ALL) - before)
                .as("tombstones that a scan passes")
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tombstonesCountAlsoBetweenRowsThatOnlyTheCacheHasDeleted(boolean backward) throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica replica = open(stores, "a");
        replica.fill(0, 1_000, 1);
        replica.adapter.sync();
        replica.update(store -> LongStream.range(0, 1_000)
                .filter(number -> number % 10 != 0)
                .forEach(number -> store.delete(key(number))));
        replica.adapter.sync();
        replica.update(store -> {
            LongStream.range(0, 100).forEach(number -> store.delete(key(10 * number)));
            if (backward) {
                store.scanBackward(key(0), null, (key, value) -> true);
            } else {
                store.scan(key(0), null, (key, value) -> true);
            }
        });
        assertThat(garbage(stores).bytesIn(Span.ALL)).isGreaterThan(800 * Garbage.BYTES_PER_SKIPPED_KEY);
    }

    @Test
    void reclaimWaitsUntilItsGarbageOutweighsTheRewriteOfColdRows() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica replica = open(stores, "a");
        replica.fill(0, 300, LARGE);
        replica.update(store -> store.reclaim(key(0), null));
        stores.reclaim();
        long requests = garbage(stores).lastRequestId();
        replica.fill(1_000, 11_000, 1);
        replica.adapter.sync();
        replica.update(store -> store.deleteRange(key(1_001), null, 10_000));
        replica.adapter.sync();

        for (int period = 1; period <= 3; period++) {
            for (int round = 0; round < 18; round++) {
                replica.read(store -> store.scan(key(1_000), null, 10));
            }
            stores.reclaim();
            assertThat(garbage(stores).lastRequestId() > requests).isEqualTo(period == 3);
        }
    }

    @Test
    void neitherTheTimerNorAnEstimateLoadsTableProperties() throws Exception {
        Statistics counters = closeLater(new Statistics());
        RocksDbStores stores = stores(options ->
                options.setTargetFileSizeBase(LARGE).setMaxOpenFiles(20).setStatistics(counters));
        Replica replica = withDeletes(stores, 0);
        replica.update(store -> store.reclaim(key(0), null));
        stores.reclaim();
        replica.update(store -> LongStream.range(0, 12).forEach(number -> store.delete(key(5 * number))));
        replica.adapter.sync();

        long before = counters.getTickerCount(TickerType.NUMBER_DIRECT_LOAD_TABLE_PROPERTIES);
        stores.reclaim();
        assertThat(replica.<Long>read(store -> store.estimateBytes(key(0), null)))
                .isBetween(40L * LARGE, 60L * LARGE);
        assertThat(counters.getTickerCount(TickerType.NUMBER_DIRECT_LOAD_TABLE_PROPERTIES))
                .as("RocksDB loads those of 20 files after a flush or a compaction")
                .isLessThanOrEqualTo(before + 20);
    }

    @Test
    void deletesBeforeARestartAreCompactedOnlyWhileWorkWaitsForSpace() throws Exception {
        RocksDbStores stores = stores(options -> {});
        reopen(stores, withDeletes(stableStores(), 50));
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isGreaterThan(60.0 * LARGE);
        stores.reclaimMore();
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(11.0 * LARGE);
    }

    @Test
    void writeStallInOneGroupDoesNotBlockCompactionInOthers() throws Exception {
        RateLimiter slowDisk = closeLater(new RateLimiter(1_000));
        AtomicBoolean slow = new AtomicBoolean();
        RocksDbStores stores = closeLater(new RocksDbStores(root, 256 << 20, 0, options -> {
            if (slow.get()) {
                options.setRateLimiter(slowDisk).setWriteBufferSize(LARGE);
            }
        }));
        Replica healthy = withDeletes(stores, 50);
        stores.memtableLimit().databases().get(0).flush(); // the databases share a thread for flushes
        slow.set(true);
        Replica stalled = open(stores, "b");
        FutureTask<Boolean> writer = new FutureTask<>(() -> {
            for (int number = 0; number < 10; number++) {
                stalled.fill(number, number + 1, 2 * LARGE);
            }
            return true;
        });
        new Thread(writer).start();
        try {
            await().atMost(1, TimeUnit.MINUTES)
                    .until(() -> stores.memtableLimit().databases().stream().anyMatch(OpenDatabase::isStalled));
            await("the memtables of a stalled database count")
                    .atMost(1, TimeUnit.MINUTES)
                    .during(200, TimeUnit.MILLISECONDS)
                    .until(() -> stores.metric(RocksDbMetric.MEMTABLE_BYTES) > 4 * LARGE);
            CompletableFuture.runAsync(stores::reclaim).get(1, TimeUnit.MINUTES);
            assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(11.0 * LARGE);
            assertThat(healthy.count()).isEqualTo(10);
        } finally {
            slowDisk.setBytesPerSecond(1L << 30);
            writer.get();
        }
    }

    @Test
    void disabledCompactionsStayOff() throws Exception {
        RocksDbStores stores = stableStores();
        withDeletes(stores, 50);
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isGreaterThan(60.0 * LARGE);
    }

    @Test
    void smallShareIsCompactedWhileWorkWaitsForSpace() throws Exception {
        RocksDbStores stores = stores(options -> {});
        Replica replica = withDeletes(stores, 15);
        stores.reclaimMore();
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(46.0 * LARGE);
        assertThat(replica.count()).isEqualTo(45);
    }

    @Test
    void estimateIgnoresCompressionAndReplacedValues() throws Exception {
        RocksDbStores stores = stableStores();
        Replica replica = open(stores, "a");
        for (int round = 0; round < 3; round++) {
            replica.update(
                    store -> LongStream.range(0, 1_000).forEach(number -> store.put(key(number), new byte[10_000])));
            replica = reopen(stores, replica);
        }
        assertThat(replica.<Long>read(store -> store.estimateBytes(new byte[0], null)))
                .isBetween(5_000_000L, 20_000_000L);
        assertThat(replica.<Long>read(store -> store.estimateBytes(key(0), key(2))))
                .isEqualTo(20_016);
    }

    private static Garbage garbage(RocksDbStores stores) {
        return stores.memtableLimit().databases().get(0).garbage;
    }

    private Replica withDeletes(RocksDbStores stores, int count) throws Exception {
        Replica first = open(stores, "a");
        first.fill(0, 60, LARGE);
        Replica replica = reopen(stores, first);
        replica.update(store -> store.deleteRange(key(0), null, count));
        replica.adapter.sync();
        return replica;
    }
}

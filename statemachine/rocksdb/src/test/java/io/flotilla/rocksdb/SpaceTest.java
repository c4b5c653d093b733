package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;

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
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(500_000);
        assertThat(replica.count()).isEqualTo(4_900);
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
    void deletesBeforeARestartAreFound() throws Exception {
        RocksDbStores stores = stores(options -> {});
        reopen(stores, withDeletes(stableStores(), 50));
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(11.0 * LARGE);
    }

    @Test
    void fewDeletesBeforeARestartAreFoundWhileWorkWaitsForSpace() throws Exception {
        RocksDbStores stores = stores(options -> {});
        reopen(stores, withDeletes(stableStores(), 5));
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isGreaterThan(60.0 * LARGE);
        stores.reclaimMore();
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(56.0 * LARGE);
    }

    @Test
    void stalledDatabaseHoldsNoOtherUp() throws Exception {
        RateLimiter slowDisk = closeLater(new RateLimiter(1_000));
        AtomicBoolean slow = new AtomicBoolean();
        RocksDbStores stores = closeLater(new RocksDbStores(root, 256 << 20, 0, options -> {
            if (slow.get()) {
                options.setRateLimiter(slowDisk).setWriteBufferSize(LARGE);
            }
        }));
        reopen(stores, withDeletes(stores, 50)); // needs no flush, for which the databases share a thread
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
                    .until(() -> stores.memtableLimit().databases().stream().anyMatch(Database::isStalled));
            CompletableFuture.runAsync(stores::reclaim).get(1, TimeUnit.MINUTES);
            assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(11.0 * LARGE);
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
    void compactionWaitsForRoom() throws Exception {
        withDeletes(stableStores(), 50).close();
        AtomicLong freeBytes = new AtomicLong(LARGE);
        try (var db = RocksDB.open(root.resolve("a").toString());
                Reclaimer reclaimer = new Reclaimer(db, 256 << 20, freeBytes::get)) {
            reclaimer.garbage.request(new Garbage.Span(Keys.stored(key(0)), Keys.stored(key(50)), 0));
            assertThat(reclaimer.hasWork()).isTrue();
            int files = db.getLiveFilesMetaData().size();
            reclaimer.run();
            assertThat(db.getLiveFilesMetaData()).hasSizeGreaterThan(1).hasSize(files);
            assertThat(reclaimer.hasWork()).isFalse();
            assertThat(reclaimer.problems()).singleElement().asString().contains("has 100000 bytes free");
            freeBytes.set(1L << 30);
            reclaimer.run();
            assertThat(db.getLiveFilesMetaData()).hasSize(1);
            assertThat(reclaimer.problems()).isEmpty();
        }
    }

    @Test
    void estimateOfTheGarbageNeverMakesACompactionFit() throws Exception {
        try (Options options = new Options().setCreateIfMissing(true);
                FlushOptions flush = new FlushOptions();
                var db = RocksDB.open(options, root.toString());
                Reclaimer reclaimer = new Reclaimer(db, 256 << 20, () -> 50 * LARGE)) {
            for (int number = 0; number < 100; number++) {
                db.put(Keys.stored(key(number)), Replica.noise(number, LARGE));
            }
            db.flush(flush);
            reclaimer.garbage.add(new Garbage.Span(Keys.stored(key(1)), Keys.stored(key(1)), 1_000L * LARGE));
            reclaimer.run();
            assertThat(reclaimer.problems()).singleElement().asString().contains("cannot give the space");
        }
    }

    @Test
    void rangeThatDoesNotFitIsCompactedInPieces() throws Exception {
        try (Options options = new Options()
                        .setCreateIfMissing(true)
                        .setDisableAutoCompactions(true)
                        .setTargetFileSizeBase(10 * LARGE);
                FlushOptions flush = new FlushOptions();
                var db = RocksDB.open(options, root.toString());
                Reclaimer reclaimer = new Reclaimer(db, LARGE, () -> 50 * LARGE)) {
            for (int number = 0; number < 100; number++) {
                db.put(Keys.stored(key(number)), Replica.noise(number, LARGE));
                if (number % 10 == 9) {
                    db.flush(flush);
                }
            }
            db.compactRange();
            for (int number = 0; number < 100; number += 10) {
                db.delete(Keys.stored(key(number + 1)));
                db.delete(Keys.stored(key(number + 2)));
                db.flush(flush);
            }
            reclaimer.run();
            assertThat(db.getLongProperty("rocksdb.live-sst-files-size")).isLessThan(81L * LARGE);
            assertThat(reclaimer.garbage.hasRequests()).isFalse();
        }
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

    private Replica withDeletes(RocksDbStores stores, int count) throws Exception {
        Replica first = open(stores, "a");
        first.fill(0, 60, LARGE);
        Replica replica = reopen(stores, first);
        replica.update(store -> store.deleteRange(key(0), null, count));
        return replica;
    }
}

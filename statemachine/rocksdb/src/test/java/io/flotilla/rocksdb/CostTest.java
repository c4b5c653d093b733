package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** The work of operations, in RocksDB's counts. */
@Tag("slow")
class CostTest extends Replicas {
    /** Starts to count this thread's work in all databases. */
    private PerfContext counts() throws RocksDBException {
        RocksDB any = closeLater(RocksDB.open(root.resolve("counts").toString()));
        any.setPerfLevel(PerfLevel.ENABLE_COUNT);
        PerfContext counts = any.getPerfContext();
        counts.reset();
        return counts;
    }

    @Test
    void scanPassesNoDeletedKeysOutsideItsRange() throws Exception {
        Replica replica = open(uncachedStores(), "a");
        replica.fill(0, 2_000, 1);
        replica.update(store -> store.deleteRange(key(0), null, 2_000));
        replica.fill(1_000, 1_001, 1);
        Replica.Query<Integer> scans = store -> {
            store.scanBackward(key(1_000), key(1_001), (key, value) -> true);
            return store.scan(key(1_000), key(1_001), 9).size()
                    + store.scan(key(1_000), null, 1).size();
        };
        PerfContext counts = counts();

        assertThat(replica.read(scans)).isEqualTo(2);
        replica.update(scans::run);

        assertThat(counts.getNextOnMemtableCount() + counts.getPrevOnMemtableCount())
                .isBetween(1L, 30L);
    }

    @ParameterizedTest
    @CsvSource({"false, 0", "true, 0", "false, 40000", "true, 40000"})
    void queuePassesEachDeletedKeyAboutOnce(boolean updateScans, long cacheBytes) throws Exception {
        int entries = 3_000;
        Replica replica = open(closeLater(new RocksDbStores(root, MEMORY_BYTES, cacheBytes, options -> {})), "a");
        int queued = 500; // more than the cache holds, so that the deletions reach RocksDB
        replica.fill(0, queued, 1);
        PerfContext counts = counts();
        for (int number = 0; number < entries; number++) {
            byte[] head = key(number);
            byte[] tail = key((long) number + queued);
            replica.nextDeadline(store ->
                    assertThat(store.scan(key(0), null, 1).get(0).key()).isEqualTo(head));
            replica.update(store -> {
                store.delete(updateScans ? store.scan(key(0), null, 1).get(0).key() : head);
                store.put(tail, tail);
            });
        }
        // With a cache, the head can be remembered before its tombstones reach RocksDB.
        assertThat(counts.getInternalDeleteSkippedCount()).isBetween(cacheBytes == 0 ? 1L : 0L, 2L * entries);
    }

    @Test
    void scanThatEndsAtAChangedRowPassesFewDeletedKeysBeyondIt() throws Exception {
        Replica replica = open("a");
        replica.fill(1, 10_000, 1);
        replica.update(store -> store.deleteRange(key(0), null, 10_000));
        replica.adapter.sync();
        replica.fill(0, 1, 1);
        replica.fill(10_000, 10_001, 1);
        PerfContext counts = counts();

        replica.update(store -> {
            store.scan(new byte[0], null, (key, value) -> false);
            store.scanBackward(new byte[0], null, (key, value) -> false);
        });

        assertThat(counts.getInternalDeleteSkippedCount()).isLessThan(1_000);
    }

    @Test
    void scanOfChangedRowsPassesTheirWrittenCopiesAboutOnce() throws Exception {
        int rows = 2_000;
        Replica replica = open("a");
        replica.fill(0, rows, 1);
        PerfContext counts = counts();

        int found = replica.read(store -> {
            replica.adapter.sync(); // RocksDB now has the rows too, and hides them from this view
            counts.reset();
            return store.scan(key(0), null, rows + 1).size();
        });

        assertThat(found).isEqualTo(rows);
        assertThat(counts.getNextOnMemtableCount()).isBetween((long) rows, 5L * rows);
    }

    @Test
    void getLoadsOnlyAPartOfTheFilterAndTheIndex() throws Exception {
        try (Replica replica = open("a")) {
            replica.fill(0, 60_000, 1); // the whole filter has 75 KB
        }
        RocksDbStores stores = closeLater(new RocksDbStores(root, 8 << 20));
        Replica replica = open(stores, "a");
        open(stores, "evicts the cache").fill(0, 10, 1 << 20);
        PerfContext counts = counts();

        replica.update(store -> assertThat(store.get(key(30_000))).hasSize(1));

        assertThat(counts.getFilterBlockReadCount()).isPositive();
        assertThat(counts.getBlockReadByte()).isLessThan(32_000);
    }

    @Test
    void memoryIsTakenFromIdleGroupsAndNotFromTheWriter() throws Exception {
        RocksDbStores stores = closeLater(new RocksDbStores(root, MEMORY_BYTES, 0, options -> {}));
        for (int group = 0; group < 12; group++) {
            open(stores, "idle" + group).fill(0, 250, 4_000);
        }
        Replica writer = open(stores, "writer");
        for (int number = 0; number < 200; number++) {
            writer.fill(number, number + 1, 4_000);
        }
        writer.close();

        assertThat(new DatabaseFiles(writer.directory).endingWith(".sst")).isEmpty();
        assertThat(stores.metric(RocksDbMetric.FLUSHES)).isLessThanOrEqualTo(12);
    }

    @ParameterizedTest
    @CsvSource({"1, 2", "2, 2", "4, 3", "8, 6", "32, 16"})
    void backgroundJobsFollowTheProcessors(int processors, int jobs) {
        assertThat(RocksDbStores.backgroundJobs(processors)).isEqualTo(jobs);
    }

    @Test
    void metricsShowStallsFlushesCacheHitsAndSize() throws Exception {
        RocksDbStores stores = closeLater(new RocksDbStores(root, 8 << 20, 0, options -> {}));
        Replica replica = open(stores, "a");
        replica.fill(0, 1, 100_000);
        assertThat(stores.metric(RocksDbMetric.MEMTABLE_BYTES)).isBetween(1e5, 2e5);
        assertThat(stores.metric(RocksDbMetric.STALL_SECONDS)).isZero();

        // Each batch exceeds the limit, and waits unless its flush has already ended.
        long batches = 0;
        for (; batches < 20 && stores.metric(RocksDbMetric.STALL_SECONDS) == 0; batches++) {
            replica.fill(90 * batches, 90 * (batches + 1), 100_000);
        }
        assertThat(stores.metric(RocksDbMetric.MEMTABLE_BYTES)).isZero();
        reopen(stores, replica).update(store -> assertThat(store.get(key(50))).isEqualTo(store.get(key(50))));

        assertThat(stores.metric(RocksDbMetric.STALL_SECONDS)).isPositive();
        assertThat(stores.metric(RocksDbMetric.FLUSHES)).isEqualTo((double) batches);
        assertThat(stores.metric(RocksDbMetric.CACHE_HITS)).isPositive();
        assertThat(stores.metric(RocksDbMetric.CACHE_MISSES)).isPositive();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isBetween(batches * 9e6, batches * 9.1e6);
        stores.close();
        assertThat(RocksDbMetric.values())
                .allSatisfy(metric -> assertThat(stores.metric(metric)).isNaN());
    }
}

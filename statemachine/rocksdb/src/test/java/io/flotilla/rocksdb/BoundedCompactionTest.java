package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.time.Duration;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.CompactionStyle;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;

/** A compaction fits on its disk, and ends when the disk fills or its database closes. */
@Tag("slow")
class BoundedCompactionTest extends Replicas {
    private static final int LARGE = 100_000;
    private static final long RESERVE = 128L * LARGE;
    private static final ConditionFactory SOON = await().atMost(2, MINUTES).pollInterval(Duration.ofMillis(10));

    private final AtomicLong freeBytes = new AtomicLong(1L << 40);

    private RocksDbStores measuredStores(Consumer<Options> adjust) {
        return closeLater(new RocksDbStores(
                root, MEMORY_BYTES, new RowBudget(0), adjust, () -> new Disk(freeBytes.get(), RESERVE)));
    }

    private static Database database(RocksDbStores stores) {
        return (Database) stores.memtableLimit().databases().get(0);
    }

    /** RocksDB's own compactions can hold the files for a moment. */
    private static void finishRequests(RocksDbStores stores) {
        SOON.until(() -> {
            stores.reclaim();
            return !database(stores).garbage.hasRequests();
        });
    }

    private Replica settled(RocksDbStores stores, int rows, int valueBytes) throws Exception {
        Replica replica = open(stores, "a");
        replica.fill(0, rows, valueBytes);
        // RocksDB may only move the first file down. The second overlaps it, so that all rows are rewritten.
        database(stores).flush();
        replica.fill(rows - 1, rows, valueBytes);
        replica.update(store -> store.reclaim(key(0), null));
        finishRequests(stores);
        return replica;
    }

    @Test
    void compactionWaitsForRoom() throws Exception {
        RocksDbStores stores = measuredStores(
                options -> options.setTargetFileSizeBase(64 << 20).setMaxBytesForLevelBase(256 << 20));
        Replica replica = settled(stores, 60, LARGE);
        freeBytes.set(RESERVE / 8 + 30 * LARGE);
        replica.update(store -> store.deleteRange(key(0), null, 50));
        stores.reclaim();
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isGreaterThan(60.0 * LARGE);
        assertThat(stores.compactionBytes(7)).isZero();
        assertThat(replica.adapter.problems()).singleElement().asString().contains("has 4600000 bytes free");

        freeBytes.set(1L << 30);
        finishRequests(stores);
        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(11.0 * LARGE);
        assertThat(replica.adapter.problems()).isEmpty();
    }

    /** The file with the tombstones overlaps all others, and with few small writes has only one block. */
    @ParameterizedTest
    @CsvSource({"LEVEL, 2", "LEVEL, 2000", "UNIVERSAL, 2"})
    void deletesAmongScatteredWritesRewriteOnlyTheirNeighborhood(CompactionStyle style, int smallWrites)
            throws Exception {
        RocksDbStores stores = measuredStores(options -> options.setCompactionStyle(style));
        Replica replica = settled(stores, 4_000, 5_000);
        double before = stores.metric(RocksDbMetric.COMPACTION_BYTES);
        replica.update(store -> {
            for (long number = 0; number < smallWrites; number++) {
                store.put(Keys.after(key(number * 4_000 / (smallWrites - 1))), key(number));
            }
            store.deleteRange(key(2_000), key(2_250), 1_000);
            store.reclaim(key(2_000), key(2_250));
        });
        int rows = replica.count();
        finishRequests(stores);

        assertThat(stores.metric(RocksDbMetric.DISK_BYTES)).isLessThan(3_850.0 * 5_000);
        assertThat(stores.metric(RocksDbMetric.COMPACTION_BYTES) - before).isLessThan(4 * 250.0 * 5_000);
        assertThat(new DatabaseFiles(replica.directory).endingWith(".sst")).hasSizeLessThan(80);
        assertThat(replica.count()).isEqualTo(rows);
    }

    @ParameterizedTest
    @CsvSource({"floor", "close"})
    void runningCompactionIsStopped(String cause) throws Exception {
        // A lower rate keeps the unused bytes of the last refill, so the first rate must make that small.
        RateLimiter reads = closeLater(new RateLimiter(8 << 20, 10_000, 10, RateLimiterMode.READS_ONLY));
        RocksDbStores stores = measuredStores(options -> options.setRateLimiter(reads)
                .setCompactionReadaheadSize(0)
                .setWriteBufferSize(4 << 20)
                .setTargetFileSizeBase(64 << 20)
                .setMaxBytesForLevelBase(256 << 20));
        Replica replica = settled(stores, 200_000, 10);
        Database database = database(stores);
        long storedBytes = database.diskBytes();
        reads.setBytesPerSecond(30_000); // over a minute for all rows
        long readBefore = reads.getTotalBytesThrough();
        replica.update(store -> {
            store.delete(key(1));
            store.reclaim(key(0), null);
        });
        CompletableFuture<Void> run = CompletableFuture.runAsync(stores::reclaim);
        SOON.until(() -> database.reclaimer.isCompacting() && reads.getTotalBytesThrough() > readBefore);
        if (cause.equals("floor")) {
            freeBytes.set(RESERVE / 16 - 1);
        } else {
            replica.close();
        }
        run.get(3, MINUTES);

        assertThat(reads.getTotalBytesThrough() - readBefore).isLessThan(storedBytes / 2);
        assertThat(database.garbage.hasRequests()).isTrue();
        reads.setBytesPerSecond(1L << 30);
        freeBytes.set(1L << 30);
        Replica running = cause.equals("floor") ? replica : open(stores, "a");
        running.fill(0, 1, 1);
        finishRequests(stores);
        assertThat(running.count()).isEqualTo(199_999);
    }

    @Test
    void stallEndsAlthoughItsCompactionWasAborted() throws Exception {
        RateLimiter reads = closeLater(new RateLimiter(100_000, 10_000, 10, RateLimiterMode.READS_ONLY));
        RocksDbStores stores = measuredStores(options -> options.setRateLimiter(reads)
                .setCompactionReadaheadSize(0)
                .setWriteBufferSize(4 << 20)
                .setLevel0FileNumCompactionTrigger(2)
                .setLevel0SlowdownWritesTrigger(2)
                .setLevel0StopWritesTrigger(2));
        Replica replica = open(stores, "a");
        Database database = database(stores);
        for (int file = 0; file < 2; file++) {
            replica.fill(0, 30_000, 10);
            database.flush();
        }
        SOON.until(() -> reads.getTotalBytesThrough() > 0);

        database.abortCompactions(Runnable::run);
        reads.setBytesPerSecond(1L << 30);

        SOON.until(() -> !database.isStalled());
        assertThat(replica.count()).isEqualTo(30_000);
    }

    @Test
    void stalledDatabaseDelaysNoOtherWriter() throws Exception {
        RateLimiter flushes = closeLater(new RateLimiter(10_000));
        AtomicBoolean stalls = new AtomicBoolean(true);
        RocksDbStores stores = measuredStores(options -> {
            options.setWriteBufferSize(64 << 20);
            if (stalls.get()) { // two files stop its writes, and no compaction fits
                options.setRateLimiter(flushes)
                        .setLevel0FileNumCompactionTrigger(2)
                        .setLevel0SlowdownWritesTrigger(2)
                        .setLevel0StopWritesTrigger(2);
            }
        });
        freeBytes.set(RESERVE / 8);
        Replica stalled = open(stores, "a");
        Database database = database(stores);
        stalled.fill(0, 10, 100);
        database.flush();
        stalled.fill(0, 30, LARGE); // takes five minutes to flush
        database.startFlush();
        stalled.fill(0, 50, LARGE); // the largest memtable, which the limit would flush first
        flushes.setBytesPerSecond(1L << 30);
        SOON.until(database::isStalled);

        // On JDK 25 with two cores, the default executor has one thread, which this writer would keep.
        CompletableFuture<Void> writer =
                CompletableFuture.runAsync(() -> fill(stalled, 1), task -> new Thread(task).start());
        try {
            stalls.set(false);
            Replica healthy = open(stores, "b");
            CompletableFuture.runAsync(() -> fill(healthy, 300)).get(2, MINUTES);
            assertThat(writer).isNotDone();
        } finally {
            freeBytes.set(1L << 30);
            writer.get(2, MINUTES);
        }
    }

    @Test
    void closeDoesNotWaitForAStallThatLacksSpaceToEnd() throws Exception {
        RocksDbStores stores = storesThatStall();
        Replica replica = stalledReplica(stores);

        CompletableFuture.runAsync(replica.adapter::close).get(1, MINUTES);

        assertThat(open(stores, "a").count()).isGreaterThanOrEqualTo(10);
    }

    @Test
    void stopEndsAStalledSyncWithoutAQuarantine() throws Exception {
        RocksDbStores stores = storesThatStall();
        Replica replica = stalledReplica(stores);
        CompletableFuture<Throwable> sync = CompletableFuture.supplyAsync(() -> catchThrowable(replica.adapter::sync));

        replica.adapter.onStopping();

        assertThat(sync.get(1, MINUTES)).isInstanceOf(StorageFullException.class);
        replica.adapter.close();
        assertThat(open(stores, "a").count()).isEqualTo(10);
    }

    @Test
    void stopEndsAStalledUpdateWhoseRowsStayReadable() throws Exception {
        RocksDbStores stores = storesThatStall();
        Replica replica = stalledReplica(stores);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> fill(replica, 40));

        replica.adapter.onStopping();

        writer.get(1, MINUTES);
        assertThat(replica.count()).isEqualTo(40);
        replica.adapter.close();
        assertThat(open(stores, "a").count()).isEqualTo(10);
    }

    private RocksDbStores storesThatStall() {
        freeBytes.set(RESERVE / 8);
        return closeLater(new RocksDbStores(
                root,
                MEMORY_BYTES,
                new RowBudget(1 << 20),
                options -> options.setLevel0FileNumCompactionTrigger(2)
                        .setLevel0SlowdownWritesTrigger(2)
                        .setLevel0StopWritesTrigger(2),
                () -> new Disk(freeBytes.get(), RESERVE)));
    }

    /** It has ten stored rows, and one in the heap. */
    private Replica stalledReplica(RocksDbStores stores) throws Exception {
        Replica replica = open(stores, "a");
        for (int file = 0; file < 2; file++) {
            replica.fill(0, 10, 100);
            replica.adapter.sync();
            database(stores).flush();
        }
        SOON.until(database(stores)::isStalled);
        replica.fill(10, 11, 100);
        assertThat(replica.adapter.unflushedBytes()).isPositive();
        return replica;
    }

    private static void fill(Replica replica, int rows) {
        try {
            for (int number = 0; number < rows; number++) {
                replica.fill(number, number + 1, LARGE);
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** With hashed keys, each of RocksDB's own compactions would need as much space as the whole database. */
    @Test
    void realDiskIsFilledToItsReserveAndFreedByDeletes() throws Exception {
        SmallDisk disk = closeLater(SmallDisk.mount(root, 32));
        RocksDbStores stores = closeLater(new RocksDbStores(disk.path(), MEMORY_BYTES, 0, options -> {}));
        Replica replica = closeLater(new Replica(stores, disk.path().resolve("a")));
        TreeSet<Long> rows = new TreeSet<>();
        Random random = new Random(1);
        SOON.until(() -> {
            while (stores.disk().freeBytes() > stores.disk().reserveBytes()) {
                long number = random.nextLong(1L << 40);
                rows.add(number);
                replica.fill(number, number + 1, 30_000);
                replica.adapter.sync();
            }
            return rows.size() > 850; // a compaction takes space for a moment
        });
        replica.update(
                store -> rows.stream().filter(number -> number % 2 == 0).forEach(number -> store.delete(key(number))));
        rows.removeIf(number -> number % 2 == 0);

        SOON.until(() -> {
            stores.reclaim();
            return stores.disk().freeBytes() > 14 << 20;
        });
        replica.fill(rows.first(), rows.first() + 1, 1);
        replica.adapter.sync();
        assertThat(replica.count()).isEqualTo(rows.size());
    }
}

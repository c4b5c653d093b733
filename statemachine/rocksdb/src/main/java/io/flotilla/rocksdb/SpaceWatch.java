package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.BackgroundTask.daemons;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The background threads of a host's databases: they keep compactions within the disk, give space back, build
 * filters, and share the file descriptors.
 */
final class SpaceWatch implements AutoCloseable {
    private static final long MEASURE_MS = 100;
    private static final int MEASUREMENTS_PER_LIMIT = 50;
    private static final long FILTER_MS = 500;
    private static final long RELIEVE_MS = 1_000;
    private static final long RECLAIM_MS = 5_000;
    private static final long DESCRIPTORS_MS = 5_000;

    private final Supplier<List<OpenDatabase>> databases;
    private final Supplier<Disk> disk;
    private final Descriptors descriptors;
    private final ScheduledExecutorService watcher =
            Executors.newSingleThreadScheduledExecutor(daemons("rocksdb-disk"));
    /** One thread, so that these compactions need little spare disk and one core. */
    private final ScheduledExecutorService reclaimer =
            Executors.newSingleThreadScheduledExecutor(daemons("rocksdb-reclaimer"));

    private final ScheduledExecutorService filters =
            Executors.newSingleThreadScheduledExecutor(daemons("rocksdb-filter"));

    /** Has at most one task for each database. */
    private final ExecutorService aborts = Executors.newCachedThreadPool(daemons("rocksdb-abort"));

    // Owned by the watcher.
    private long measurements;
    private long limitedRoomBytes;

    SpaceWatch(Supplier<List<OpenDatabase>> databases, Supplier<Disk> disk, Descriptors descriptors) {
        this.descriptors = descriptors;
        this.databases = databases;
        this.disk = disk;
        repeat(watcher, MEASURE_MS, this::measure);
        repeat(reclaimer, RELIEVE_MS, () -> forEach(OpenDatabase::relieve));
        repeat(reclaimer, RECLAIM_MS, this::reclaim);
        repeat(filters, FILTER_MS, this::buildFilters);
        repeat(filters, DESCRIPTORS_MS, this::shareDescriptors);
    }

    private static void repeat(ScheduledExecutorService thread, long periodMs, Runnable task) {
        var unused = thread.scheduleWithFixedDelay(() -> report(task), periodMs, periodMs, TimeUnit.MILLISECONDS);
    }

    private void measure() {
        Disk now = disk.get();
        long roomBytes = now.roomBytes();
        // With thousands of databases, setting all limits takes milliseconds.
        boolean outdated = ++measurements % MEASUREMENTS_PER_LIMIT == 0
                || now.isLow()
                || Math.abs(roomBytes - limitedRoomBytes) > roomBytes / 16;
        limitedRoomBytes = outdated ? roomBytes : limitedRoomBytes;
        forEach(database -> {
            database.endStall();
            if (outdated) {
                database.limitCompactions(now);
            }
            if (now.isBelowFloor()) {
                database.abortCompactions(aborts);
            }
        });
    }

    /** Gives each database a turn. Blocks. */
    void reclaim() {
        if (disk.get().isLow()) {
            forEach(database -> database.garbage.hurry());
        }
        forEach(OpenDatabase::reclaim);
    }

    /** Blocks. */
    synchronized void buildFilters() {
        forEach(OpenDatabase::buildFilter);
    }

    /** Adapts each database's limit on open files to its tables. Blocks. */
    synchronized void shareDescriptors() {
        List<OpenDatabase> all = databases.get();
        int[] limits = descriptors.openFileLimits(
                all.stream().mapToInt(OpenDatabase::tableCount).toArray(),
                all.stream().mapToInt(OpenDatabase::openFileLimit).toArray());
        for (int i = 0; i < limits.length; i++) {
            all.get(i).limitOpenFiles(limits[i]);
        }
    }

    private void forEach(Consumer<OpenDatabase> work) {
        databases.get().forEach(database -> report(() -> work.accept(database)));
    }

    /** A failure must not cancel the timer of all databases. */
    private static void report(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            try {
                Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), e);
            } catch (OutOfMemoryError again) {
                // the report needs heap too
            }
        }
    }

    @Override
    public void close() {
        reclaimer.shutdown();
        filters.shutdown();
        watcher.execute(aborts::shutdown); // after a running measurement, which may still need it
        watcher.shutdown();
    }
}

package io.flotilla.logdb;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.logdb.workload.BatchSeries;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A process that saves a {@link BatchSeries}, continuing from its store's last batch. It prints {@code saved n} for
 * each durable batch, and {@code opened n} once it has opened the store and trusts its contents. It reopens the store
 * periodically.
 */
final class SeriesChild {
    /** Compacts all the time, so that pages are freed and used again. */
    static final Compactor.Effort EFFORT = new Compactor.Effort(0, 20_000);

    /** WAL files are created early, and are so small that checkpoints are frequent. */
    static final WalStore.Limits LIMITS = new WalStore.Limits(6, 128 << 10, 96 << 10, 24 << 10);

    private static final int REOPENS_AFTER = 45;

    private SeriesChild() {}

    /** @param arguments directory, series, last batch, after how many the store gets WAL files */
    public static void main(String[] arguments) throws LogDbException {
        Path directory = Path.of(arguments[0]);
        BatchSeries series = BatchSeries.parse(arguments[1]);
        int last = Integer.parseInt(arguments[2]);
        WalStore.Limits limits = new WalStore.Limits(
                Integer.parseInt(arguments[3]), LIMITS.fileBytes(), LIMITS.smallBytes(), LIMITS.checkpointBytes());
        LogDb db = open(directory, limits);
        for (int n = BatchSeries.numberIn(db) + 1; n <= last; n++) {
            db.save(series.batch(n));
            System.out.println("saved " + n);
            if (n % REOPENS_AFTER == 0) {
                db.close();
                db = open(directory, limits);
            }
        }
        db.close();
    }

    private static LogDb open(Path directory, WalStore.Limits limits) throws LogDbException {
        LogDb db = LmdbLogDb.open(directory, LmdbStore.MAP_BYTES, EFFORT, limits);
        System.out.println("opened " + BatchSeries.numberIn(db));
        return db;
    }

    static Process start(List<String> prefix, Path directory, BatchSeries series, int last, int directCommits)
            throws IOException {
        return SavingChild.start(
                prefix,
                SeriesChild.class,
                directory.toString(),
                series.toString(),
                Integer.toString(last),
                Integer.toString(directCommits));
    }
}

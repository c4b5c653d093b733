package io.flotilla.logdb;

import io.flotilla.logdb.workload.BatchSeries;
import io.flotilla.logdb.workload.StoreText;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.nio.file.Path;

/**
 * A process that opens a store, and exits with 0 if it has exactly the expected contents. It is a separate process
 * because an invalid image can crash LMDB.
 */
final class ImageChild {
    private ImageChild() {}

    /** @param arguments directory, series, number of the last batch that was acknowledged */
    public static void main(String[] arguments) throws LogDbException {
        BatchSeries series = BatchSeries.parse(arguments[1]);
        int acknowledged = Integer.parseInt(arguments[2]);
        try (LogDb db = LmdbLogDb.factory().open(Path.of(arguments[0]))) {
            int number = BatchSeries.numberIn(db);
            boolean known = number == acknowledged || number == acknowledged + 1;
            if (!known || !StoreText.of(db).equals(series.textAfter(number))) {
                throw new IllegalStateException("it holds what it must not");
            }
        }
        System.out.println("sound");
    }
}

package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.LogDbContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LmdbLogDbTest extends LogDbContract {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path directory;

    @Override
    protected LogDb open() throws LogDbException {
        return LmdbLogDb.factory().open(directory.resolve("store"));
    }

    /** The engine's longest keys are a short prefix and a host id of 255 bytes. */
    @Test
    void recordsWithLongestKeyAndLargeValueAreStoredAndALongerKeyDoesNotFence() throws Exception {
        String longest = "é".repeat(255);
        WriteBatch fits = new WriteBatch();
        fits.records().add(new WriteBatch.RecordWrite(longest, new byte[5 << 20]));
        WriteBatch tooLong = new WriteBatch();
        tooLong.records().add(new WriteBatch.RecordWrite(longest + "x", new byte[1]));
        Path path = directory.resolve("limits");
        try (LogDb store = LmdbLogDb.factory().open(path)) {
            assertThatThrownBy(() -> store.save(tooLong))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("510", "511");
            store.save(fits);
        }
        try (LogDb store = LmdbLogDb.factory().open(path)) {
            assertThat(store.records().get(longest)).hasSize(5 << 20);
        }
    }

    @Test
    void storeWorksAfterItsRecoveredStateIsReleased() throws Exception {
        WriteBatch batch = new WriteBatch();
        batch.records().add(new WriteBatch.RecordWrite("key", new byte[3]));
        Path path = directory.resolve("released");
        try (LogDb store = LmdbLogDb.factory().open(path)) {
            store.releaseRecovered();
            store.save(batch);
            assertThatThrownBy(store::records)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("released");
        }
        try (LogDb store = LmdbLogDb.factory().open(path)) {
            assertThat(store.records().get("key")).hasSize(3);
        }
    }
}

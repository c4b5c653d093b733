package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.workload.BatchSeries;
import io.flotilla.logdb.workload.StoreText;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A caller's interrupt neither fences the store nor leaves its directory locked. */
@Timeout(120)
@Tag("slow")
class InterruptTest {
    private static final int BATCHES = 200;

    private final BatchSeries series = new BatchSeries(1);

    @AfterEach
    void clearInterrupt() {
        Thread.interrupted();
    }

    @Test
    void everyCallWorksOnAnInterruptedThreadAndKeepsItsStatus(@TempDir Path directory) throws Exception {
        Thread.currentThread().interrupt();
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            saveAll(db);
        }
        assertComplete(directory);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void interruptsDuringWritesAndSyncsLoseNothing(@TempDir Path directory) throws Exception {
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            FutureTask<Boolean> saving = new FutureTask<>(() -> {
                saveAll(db);
                return true;
            });
            Thread writer = new Thread(saving);
            writer.start();
            while (!saving.isDone()) {
                writer.interrupt();
                writer.join(1);
            }
            saving.get();
        }
        assertComplete(directory);
    }

    private void saveAll(LogDb db) throws LogDbException {
        for (int number = 1; number <= BATCHES; number++) {
            assertThat(db.info().fileBytes()).isPositive();
            db.save(series.batch(number));
        }
    }

    private void assertComplete(Path directory) throws LogDbException {
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            assertThat(StoreText.of(db)).isEqualTo(series.textAfter(BATCHES));
            assertThat(db.recovered()).isNotEmpty();
            for (RecoveredLog log : db.recovered()) {
                assertThat(db.recover(log.key(), List.of())).extracting("log").isNotNull();
            }
        }
    }
}

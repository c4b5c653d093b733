package io.flotilla.example.kv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a node with a failed store exits. */
class FailureWatchTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set before each test
    Path directory;

    private FailureWatch watch(Path dataDir, String failure) {
        FailureWatch watch = new FailureWatch(dataDir, () -> failure);
        watch.run();
        return watch;
    }

    @Test
    void nodeExitsOnceAndNotAgainSoonAfterItsRestart() throws IOException {
        assertThat(watch(directory, "").exitSignal()).isNotDone();
        assertThat(watch(directory, "I/O error").exitSignal()).isCompletedWithValue("I/O error");

        FailureWatch restarted = watch(directory, "I/O error");
        assertThat(restarted.exitSignal()).isNotDone();
        assertThat(restarted.advice()).contains("failed again", "I/O error", "replace its disk");

        Files.setLastModifiedTime(
                directory.resolve(FailureWatch.FILE),
                FileTime.from(Instant.now().minus(FailureWatch.RECURRENCE.multipliedBy(2))));
        assertThat(watch(directory, "I/O error").exitSignal()).isDone();
    }

    @Test
    void nodeStaysUpUntilItsDirectoryTakesAWrite() throws IOException {
        Path absent = directory.resolve("absent");
        FailureWatch watch = watch(absent, "I/O error");
        assertThat(watch.exitSignal()).isNotDone();
        assertThat(watch.advice()).contains("can be written");

        Files.createDirectory(absent);
        watch.run();

        assertThat(watch.exitSignal()).isDone();
    }
}

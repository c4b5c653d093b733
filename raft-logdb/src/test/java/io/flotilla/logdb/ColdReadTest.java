package io.flotilla.logdb;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.compact;
import static io.flotilla.testkit.Logs.large;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Data that has left the page cache is read in large requests, not with one major page fault per page. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class ColdReadTest {
    private static final ReplicaKey BUSY = new ReplicaKey(1, 1);
    private static final int PAGE_BYTES = 4096;

    @Test
    void aLargeBlockIsReadAhead(@TempDir Path directory) throws Exception {
        int bytes = 1_000_000;
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            db.save(batch(append(BUSY, 1, large(BUSY, 1, 1, bytes))));
        }
        evict(directory);
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            long before = majorFaults();
            assertThat(db.read(BUSY, 1, 2, bytes)).hasSize(1);
            assertThat(majorFaults() - before).isLessThan(bytes / PAGE_BYTES / 4);
        }
    }

    @Test
    void compactionReadsAheadTheSmallBlocksOfIdleGroups(@TempDir Path directory) throws Exception {
        int rounds = 300;
        int idleGroups = 20;
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            for (int round = 1; round <= rounds; round++) {
                WriteBatch batch = batch(append(BUSY, round, large(BUSY, round, 1, 170_000)));
                for (int group = 2; group < 2 + idleGroups; group++) {
                    ReplicaKey idle = new ReplicaKey(group, 1);
                    batch.writes().add(append(idle, round, large(idle, round, 1, PAGE_BYTES)));
                }
                db.save(batch);
            }
        }
        evict(directory);
        try (LogDb db = LmdbLogDb.factory().open(directory)) {
            db.save(batch(compact(BUSY, rounds + 1, rounds)));
            long before = majorFaults();
            // Each of these saves moves the live blocks of two chunks.
            int saves = 20;
            for (int i = 1; i <= saves; i++) {
                db.save(batch(append(BUSY, rounds + 1 + i, large(BUSY, rounds + i, 1, 10))));
            }
            assertThat(majorFaults() - before).isLessThan(saves * 2 * idleGroups / 3);
        }
    }

    private static void evict(Path directory) throws IOException, InterruptedException {
        Process dd = new ProcessBuilder(
                        "dd", "if=" + directory.resolve("data.mdb"), "iflag=nocache", "count=0", "status=none")
                .start();
        assertThat(dd.waitFor()).isZero();
    }

    /** Field 12 of proc_pid_stat(5), for this thread. */
    private static long majorFaults() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat"));
        return Long.parseLong(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[9]);
    }
}

package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * By default btrfs writes nothing in place. Each change needs free space, and a write through a memory map cannot
 * report that there is none.
 */
@Tag("long")
class CopyOnWriteDiskTest {
    private static final int DISK_MB = 256;
    private static final int MORE = 500;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path directory;

    /** The process saves and compacts, so that its store does not need to grow. */
    @Test
    void aStoreThatDoesNotGrowGoesOnWhileTheDiskIsFull() throws Exception {
        try (SmallDisk disk = SmallDisk.mountBtrfs(directory, DISK_MB)) {
            Path store = disk.path().resolve("store");
            Process child = SavingChild.start(SavingChild.reportingTo(directory), store, Long.MAX_VALUE, 1);
            long saved = 0;
            try (BufferedReader lines = child.inputReader()) {
                for (; saved < MORE; saved++) {
                    assertThat(lines.readLine()).isEqualTo("saved " + (saved + 1));
                }
                Path filler = disk.fillUp();
                for (long end = saved + MORE; saved < end; saved++) {
                    assertThat(lines.readLine()).isEqualTo("saved " + (saved + 1));
                }
                Files.delete(filler);
            } finally {
                child.destroyForcibly().waitFor();
            }
            assertThat(SavingChild.check(store, saved)).isPositive();
        }
    }
}

package io.flotilla.statemachine.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoriesTest {
    @Test
    void syncSucceedsOnAnInterruptedThread(@TempDir Path directory) throws IOException {
        Thread.currentThread().interrupt();
        try {
            DurableFiles.sync(directory);
            assertThat(Thread.currentThread().isInterrupted()).isTrue();
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void onlySyncedNamesSurviveAPowerFailure() throws IOException {
        CrashFileSystem disk = new CrashFileSystem(1);
        Path root = disk.getPath("/");
        Path synced = Files.createDirectory(root.resolve("synced"));
        DurableFiles.sync(root);
        Files.createDirectory(root.resolve("unsynced"));
        assertThat(disk.openFiles()).isZero();
        disk.crash(0);
        assertThat(Directories.list(root)).containsExactly(synced);
    }
}

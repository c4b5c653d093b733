package io.flotilla.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileSnapshotStorageTest {
    @AfterEach
    void clearInterrupt() {
        Thread.interrupted();
    }

    @Test
    void interruptedThreadCanReadASnapshot(@TempDir Path directory) throws IOException {
        Files.write(directory.resolve("a"), new byte[] {1, 2, 3});
        byte[] read = new byte[2];
        Thread.currentThread().interrupt();
        try (StoredFile file = new FileSnapshotStorage(directory).open("a")) {
            assertThat(file.read(1, read, 0, 2)).isEqualTo(2);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(file.read(3, read, 0, 2)).isEqualTo(-1);
        }
        assertThat(read).containsExactly(2, 3);
    }

    @Test
    void interruptedWriteLeavesThePreviousSnapshotAndNothingElse(@TempDir Path directory) throws IOException {
        Path previous = Files.writeString(directory.resolve("a"), "previous");
        Thread.currentThread().interrupt();
        try (NewFile file = new FileSnapshotStorage(directory).create("a")) {
            assertThatThrownBy(file::commit).isInstanceOf(ClosedByInterruptException.class);
        }
        assertThat(Thread.interrupted()).isTrue();
        assertThat(directory.toFile().list()).containsExactly("a");
        assertThat(previous).hasContent("previous");
    }

    @Test
    void overlappingExportsDoNotMixTheirBytes(@TempDir Path directory) throws IOException {
        Path export = directory.resolve("export");
        try (NewFile first = FileSnapshotStorage.newFile(export);
                NewFile second = FileSnapshotStorage.newFile(export)) {
            first.write(new byte[] {1, 1});
            first.commit();
            second.write(2);
            assertThat(export).hasBinaryContent(new byte[] {1, 1});
            second.commit();
        }
        assertThat(export).hasBinaryContent(new byte[] {2});
        assertThat(directory.toFile().list()).containsExactly("export");
    }

    @Test
    void onlyAMissingFileIsReportedAsNotFound(@TempDir Path directory) {
        assertThatThrownBy(() -> FileSnapshotStorage.openFile(directory.resolve("a")))
                .isInstanceOf(FileNotFoundException.class);
        assertThatThrownBy(() -> FileSnapshotStorage.openFile(directory)).isExactlyInstanceOf(IOException.class);
    }
}

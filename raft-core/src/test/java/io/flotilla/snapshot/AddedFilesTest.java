package io.flotilla.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.testkit.SnapshotDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AddedFilesTest {
    private static final int FILES = 2_000;

    private final SnapshotDisk disk = new SnapshotDisk();

    private static long openDescriptors() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }

    @Test
    void filesMayBeDeletedAtOnceAndKeepNoDescriptor(@TempDir Path directory) throws Exception {
        Path scratch = directory.resolve("scratch");
        long before = openDescriptors();
        new SnapshotSaver(new HostSnapshots(disk.open()), scratch).save("s", SnapshotFileTest.HEADER, (out, files) -> {
            for (int id = FILES; id > 0; id--) {
                Path file = Files.writeString(directory.resolve("file"), "content " + id);
                files.add(id, file, new byte[] {(byte) id});
                Files.delete(file);
            }
            assertThat(openDescriptors() - before).isLessThan(FILES / 4);
        });

        assertThat(scratch).isEmptyDirectory();
        List<SnapshotFile> restored = new SnapshotReader(disk.file("s")).files(directory.resolve("restored"));
        assertThat(restored).hasSize(FILES);
        for (int id = 1; id <= FILES; id++) {
            assertThat(restored.get(id - 1).file()).hasContent("content " + id);
            assertThat(restored.get(id - 1).metadata()).containsExactly((byte) id);
        }
    }

    @Test
    void fileThatCannotBeAddedFailsTheSnapshotEvenIfTheStateMachineGoesOn(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        SnapshotSaver saver =
                new SnapshotSaver(new HostSnapshots(disk.open()), file); // no directory can be created there

        assertThatThrownBy(() -> saver.save(
                        "s",
                        SnapshotFileTest.HEADER,
                        (out, files) -> assertThatThrownBy(() -> files.add(1, file, new byte[0]))
                                .isInstanceOf(UncheckedIOException.class)))
                .isInstanceOf(IOException.class);
        assertThat(disk.names()).isEmpty();
    }
}

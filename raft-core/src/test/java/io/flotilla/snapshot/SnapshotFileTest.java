package io.flotilla.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.host.names.RestoreCall;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.SnapshotFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot is read as it was written, or not at all. */
class SnapshotFileTest {
    static final SnapshotHeader HEADER =
            new SnapshotHeader(7, 0xBEEF, 100, 3, 99, 1, new MembershipEntry(98, 2, joint()));

    /** In the middle of a change, with a member of every kind. */
    private static Membership joint() {
        TreeMap<Long, Member> members = new TreeMap<>();
        members.put(1L, Member.of("a", MemberRole.VOTER).withStore(11));
        members.put(2L, Member.of("b", MemberRole.LEAVING));
        members.put(4L, Member.of("d", MemberRole.LEARNER).withAddress("d:1"));
        return Membership.of(members, new TreeSet<>(List.of(1L, 2L)), 5);
    }

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private byte[] write(FileSnapshotStorage storage, int stateBytes, Path... added) throws IOException {
        byte[] state = new byte[stateBytes];
        new Random(stateBytes).nextBytes(state);
        try (NewFile file = storage.create("s")) {
            SnapshotWriter writer = new SnapshotWriter(file, HEADER);
            writer.write(state, 0, stateBytes / 2);
            for (int i = stateBytes / 2; i < Math.min(stateBytes, stateBytes / 2 + 10); i++) {
                writer.write(state[i]);
            }
            int written = Math.min(stateBytes, stateBytes / 2 + 10);
            writer.write(state, written, stateBytes - written);
            try (AddedFiles files = new AddedFiles(directory.resolve("scratch"), new SnapshotMeter())) {
                for (int i = 0; i < added.length; i++) {
                    files.add(i + 5L, added[i], new byte[] {(byte) i});
                }
                files.writeTo(writer);
            }
            writer.finish();
            file.commit();
        }
        return state;
    }

    @Test
    void restoreTellsApartFilesThatDifferOnlyInTheirState() throws IOException {
        assertThat(fingerprintOf(100)).isEqualTo(fingerprintOf(100)).isNotEqualTo(fingerprintOf(250));
    }

    private long fingerprintOf(int state) throws IOException {
        Path path = directory.resolve("export");
        try (var out = Files.newOutputStream(path)) {
            SnapshotWriter writer = new SnapshotWriter(out, HEADER);
            writer.write(state);
            writer.finish();
        }
        try (StoredFile file = FileSnapshotStorage.openFile(path)) {
            return RestoreCall.fingerprint(file, "acme", 0);
        }
    }

    @Test
    void stateAndAddedFilesComeBackAsTheyWere() throws IOException {
        FileSnapshotStorage storage = new FileSnapshotStorage(directory.resolve("snapshots"));
        Path added = Files.writeString(directory.resolve("index"), "of a book");
        for (int size : new int[] {0, 1, 11, (1 << 20) - 1, 1 << 20, 3_000_001}) {
            byte[] state = write(storage, size, added);
            try (StoredFile file = storage.open("s")) {
                SnapshotReader reader = new SnapshotReader(file);
                reader.verify();
                assertThat(reader.header()).isEqualTo(HEADER);
                assertThat(reader.state().readAllBytes()).isEqualTo(state);
                Path target = Files.createDirectories(directory.resolve("files"));
                List<SnapshotFile> files = reader.files(target);
                assertThat(files).singleElement().satisfies(one -> {
                    assertThat(one.fileId()).isEqualTo(5);
                    assertThat(one.metadata()).containsExactly(0);
                    assertThat(one.file()).hasContent("of a book");
                });
            }
        }
    }

    @Test
    void anyDamageIsFound() throws IOException {
        FileSnapshotStorage storage = new FileSnapshotStorage(directory);
        write(storage, 200);
        byte[] whole = Files.readAllBytes(directory.resolve("s"));
        for (int i = 0; i < whole.length; i++) {
            byte[] damaged = whole.clone();
            damaged[i] ^= 4;
            Files.write(directory.resolve("s"), damaged);
            assertCorrupt(storage);
            Files.write(directory.resolve("s"), java.util.Arrays.copyOf(whole, i));
            assertCorrupt(storage);
        }
        Files.write(directory.resolve("s"), java.util.Arrays.copyOf(whole, whole.length + 1));
        assertCorrupt(storage);
    }

    private static void assertCorrupt(FileSnapshotStorage storage) throws IOException {
        try (StoredFile file = storage.open("s")) {
            assertThatExceptionOfType(CorruptSnapshotException.class)
                    .isThrownBy(() -> new SnapshotReader(file).verify());
        }
    }

    @Test
    void uncommittedFileIsNeverVisible() throws IOException {
        FileSnapshotStorage storage = new FileSnapshotStorage(directory);
        try (NewFile file = storage.create("given up")) {
            file.write(1);
            assertThat(storage.names()).isEmpty();
        }
        assertThat(directory).isEmptyDirectory();
        storage.create("1-2-3-4f").write(1); // never closed, as when the process ends
        assertThat(new FileSnapshotStorage(directory).names()).isEmpty();
        assertThat(directory).isEmptyDirectory();
        assertThatExceptionOfType(FileNotFoundException.class).isThrownBy(() -> storage.open("none"));
    }

    @Test
    void addedFilesAreChecked() throws IOException {
        AddedFiles files = new AddedFiles(directory.resolve("scratch"), new SnapshotMeter());
        Path file = Files.createFile(directory.resolve("f"));
        files.add(1, file, new byte[0]);
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> files.add(1, file, new byte[0]))
                .withMessageContaining("already");
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> files.add(2, directory, new byte[0]))
                .withMessageContaining("regular file");
    }
}

package io.flotilla.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.directory.DirectoryArchive;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A checkpoint is sent as an ordinary snapshot file, which neither side stores. */
class DirectorySnapshotTest {
    private static final SnapshotHeader HEADER = SnapshotFileTest.HEADER;
    /** The archive's overhead for one file with a name of one letter. */
    private static final int ARCHIVE_BYTES = 21;

    private final Random random = new Random(1);

    @ParameterizedTest
    @ValueSource(
            ints = {
                0,
                1000,
                SnapshotWriter.MAX_BLOCK_BYTES - ARCHIVE_BYTES,
                SnapshotWriter.MAX_BLOCK_BYTES - ARCHIVE_BYTES + 1,
                3 * SnapshotWriter.MAX_BLOCK_BYTES
            })
    void hasTheBytesOfAWrittenSnapshotAndParsesInAnyPieces(int fileBytes, @TempDir Path directory) throws Exception {
        DirectoryArchive archive = archiveOf(directory, fileBytes);
        byte[] state = new byte[(int) archive.length()];
        try (DirectoryArchive.Reader reader = archive.newReader()) {
            reader.readFully(0, state, 0, state.length);
        }
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        SnapshotWriter writer = new SnapshotWriter(written, HEADER);
        writer.write(state);
        writer.finish();

        DirectorySnapshot snapshot = new DirectorySnapshot(HEADER, archive, new SnapshotMeter(), () -> false);
        byte[] sent = bytesOf(snapshot);

        assertThat(sent).isEqualTo(written.toByteArray());
        assertThat(snapshot.checksum()).isEqualTo(writer.checksum());
        ByteArrayOutputStream parsed = new ByteArrayOutputStream();
        SnapshotParser parser = new SnapshotParser(parsed);
        for (int from = 0, to; from < sent.length; from = to) {
            to = Math.min(sent.length, from + 1 + random.nextInt(from < 300 ? 3 : 70_000));
            parser.add(Arrays.copyOfRange(sent, from, to));
        }
        assertThat(parser.finish(snapshot.checksum())).isEqualTo(HEADER);
        assertThat(parsed.toByteArray()).isEqualTo(state);
    }

    @Test
    void anyChangedOrMissingByteIsDetected(@TempDir Path directory) throws Exception {
        DirectorySnapshot snapshot =
                new DirectorySnapshot(HEADER, archiveOf(directory, 50), new SnapshotMeter(), () -> false);
        byte[] sent = bytesOf(snapshot);
        for (int position = 0; position < sent.length; position++) {
            byte[] changed = sent.clone();
            changed[position] ^= 0x40;
            for (byte[] damaged : new byte[][] {changed, Arrays.copyOf(sent, position)}) {
                assertThatThrownBy(() -> {
                            SnapshotParser parser = new SnapshotParser(OutputStream.nullOutputStream());
                            parser.add(damaged);
                            parser.finish(snapshot.checksum());
                        })
                        .isInstanceOf(CorruptSnapshotException.class);
            }
        }
    }

    private DirectoryArchive archiveOf(Path directory, int fileBytes) throws IOException {
        byte[] content = new byte[fileBytes];
        random.nextBytes(content);
        Files.write(directory.resolve("a"), content);
        DirectoryArchive archive = new DirectoryArchive(directory);
        assertThat(archive.length()).isEqualTo(fileBytes + ARCHIVE_BYTES);
        return archive;
    }

    private byte[] bytesOf(DirectorySnapshot snapshot) throws IOException {
        byte[] bytes = new byte[(int) snapshot.length()];
        try (StoredFile file = snapshot.open(() -> {})) {
            for (int position = 0; position < bytes.length; ) {
                position += file.read(
                        position, bytes, position, Math.min(bytes.length - position, 1 + random.nextInt(50_000)));
            }
        }
        return bytes;
    }
}

package io.flotilla.statemachine.directory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryArchiveTest {
    /** The directory {@code d} with the file {@code f}, which holds "hi", and the empty file {@code e}. */
    private static final byte[] GOLDEN = HexFormat.of()
            .parseHex("464c4f5444495231" + "01010064" + "020300642f66" + "02000000000000006869" + "02010065"
                    + "0000000000000000" + "00");

    private final CrashFileSystem disk = new CrashFileSystem(1);

    private static byte[] pack(Path directory) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DirectoryArchive.Reader reader = new DirectoryArchive(directory).newReader()) {
            reader.transferTo(bytes);
        }
        return bytes.toByteArray();
    }

    private static Path unpack(byte[] bytes, Path directory, int pieceBytes) throws IOException {
        DurableFiles.create(directory);
        try (DirectoryUnpacker unpacker = new DirectoryUnpacker(directory)) {
            for (int at = 0; at < bytes.length; at += pieceBytes) {
                unpacker.write(bytes, at, Math.min(pieceBytes, bytes.length - at));
            }
            unpacker.finish();
        }
        return directory;
    }

    private static byte[] withEntry(int type, String name) {
        byte[] encoded = name.getBytes(UTF_8);
        return ByteBuffer.allocate(20 + encoded.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(DirectoryArchive.MAGIC)
                .put((byte) type)
                .putShort((short) encoded.length)
                .put(encoded)
                .array();
    }

    @Test
    void goldenBytesUnpackDurablyAndPackAgain() throws IOException {
        Path directory = unpack(GOLDEN, disk.getPath("/state"), 1);
        disk.crash(0);
        assertThat(Files.readString(directory.resolve("d/f"))).isEqualTo("hi");
        assertThat(pack(directory)).isEqualTo(GOLDEN);
    }

    @Test
    void anyRangeCanBeReadWithOneOpenFile() throws IOException {
        Random random = new Random(1);
        Path source = Files.createDirectory(disk.getPath("/source"));
        for (int i = 0; i < 200; i++) {
            byte[] content = new byte[random.nextInt(3) * random.nextInt(3000)];
            random.nextBytes(content);
            Files.write(Files.createDirectories(source.resolve("d" + i % 7)).resolve("f" + i), content);
        }
        byte[] whole = pack(source);
        try (DirectoryArchive.Reader reader = new DirectoryArchive(source).newReader()) {
            for (int i = 0; i < 200; i++) {
                int from = random.nextInt(whole.length);
                byte[] range = new byte[random.nextInt(Math.min(20_000, whole.length - from))];
                reader.readFully(from, range, 0, range.length);
                assertThat(range).isEqualTo(Arrays.copyOfRange(whole, from, from + range.length));
                assertThat(disk.openFiles()).isLessThanOrEqualTo(1);
            }
        }
        assertThat(pack(unpack(whole, disk.getPath("/copy"), 777))).isEqualTo(whole);
        assertThat(disk.openFiles()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/outside", "../outside", "a/../../outside", "..", ".", "a//b", "a/", "a\\b", "a\0b"})
    void nameThatCouldLeaveTheDirectoryIsRefused(String name) throws IOException {
        assertThatThrownBy(() -> unpack(withEntry(DirectoryArchive.FILE, name), disk.getPath("/state"), 100))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("must be a relative path");
        assertThat(Directories.list(disk.getPath("/"))).containsExactly(disk.getPath("/state"));
        assertThat(Directories.list(disk.getPath("/state"))).isEmpty();
    }

    @Test
    void linkIsRefusedOnBothSides(@TempDir Path directory) throws IOException {
        Files.createSymbolicLink(directory.resolve("link"), directory);
        assertThatThrownBy(() -> pack(directory)).hasMessageContaining("is a link");
        assertThatThrownBy(() -> unpack(withEntry(3, "link"), disk.getPath("/state"), 100))
                .hasMessageContaining("only files and directories");
    }

    @Test
    void streamThatEndsEarlyOrLateIsRefused() {
        for (int length = 0; length <= GOLDEN.length + 1; length++) {
            byte[] bytes = Arrays.copyOf(GOLDEN, length);
            if (length != GOLDEN.length) {
                assertThatThrownBy(() -> unpack(bytes, disk.getPath("/state" + bytes.length), 5))
                        .isInstanceOf(IOException.class);
            }
        }
    }

    @Test
    void manySmallFilesAreAllSyncedBySeveralThreads(@TempDir Path target) throws IOException {
        Path source = Files.createDirectory(disk.getPath("/source"));
        for (int i = 0; i < 300; i++) {
            Files.write(source.resolve("f" + i), new byte[1]);
        }
        List<Thread> syncs = new CopyOnWriteArrayList<>();
        try (DirectoryUnpacker unpacker = new DirectoryUnpacker(target, () -> syncs.add(Thread.currentThread()))) {
            unpacker.write(pack(source));
            unpacker.finish();
        }

        assertThat(syncs).as("the files and their directory").hasSize(301);
        assertThat(Set.copyOf(syncs)).hasSizeGreaterThanOrEqualTo(16);
        assertThat(pack(target)).isEqualTo(pack(source));
    }
}

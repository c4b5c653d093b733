package io.flotilla.logdb.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.StoreHeader;
import io.flotilla.logdb.store.StoreTally;
import io.flotilla.logdb.wal.CommitRecord;
import io.flotilla.logdb.wal.InMemoryWalFiles;
import io.flotilla.logdb.wal.WalDisk;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.model.HardState;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.testkit.Logs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Pins the released formats. {@code format-v3.txt} has the keys and values that {@link FormatFixture} writes to a store
 * without WAL files. {@code format-v4.txt} has those of a store with WAL files, and the files' contents. A change of
 * either needs a new format version.
 */
class FormatTest {
    private static final String GOLDEN = "format-v3.txt";
    private static final String GOLDEN_WITH_FILES = "format-v4.txt";
    private static final String FILE = "commits0";
    private static final WalStore.Limits LIMITS = new WalStore.Limits(1, 32 << 10, 80 << 10, Integer.MAX_VALUE);

    private final InMemoryOrderedStore store = new InMemoryOrderedStore();
    private final WalDisk disk = new WalDisk(
            store,
            new InMemoryWalFiles(new Random(1), new StoreTally(), LIMITS.fileBytes()),
            LIMITS,
            FormatFixture.EFFORT,
            () -> false);

    @Test
    void writtenBytesMatchTheGoldenBytes() throws LogDbException, IOException {
        FormatFixture.write(store, false);

        assertThat(dump()).isEqualTo(golden(GOLDEN));
    }

    @Test
    void writtenBytesWithWalFilesMatchTheGoldenBytes() throws LogDbException, IOException {
        FormatFixture.write(disk.open(() -> {}), false);

        assertThat(dump() + dumpOfFiles()).isEqualTo(golden(GOLDEN_WITH_FILES));
    }

    @Test
    void goldenWalFilesAreRecovered() throws LogDbException, IOException {
        String golden = golden(GOLDEN_WITH_FILES);
        load(golden.lines().filter(line -> !line.startsWith(FILE)).toList());
        disk.files.create();
        for (String line : golden.lines().filter(line -> line.startsWith(FILE)).toList()) {
            String[] words = line.split(" ", -1);
            byte[] record = HexFormat.of().parseHex(words[2]);
            System.arraycopy(record, 0, disk.files.content(0), Integer.parseInt(words[1]), record.length);
        }

        assertThat(store.content()).hasSizeLessThan(5);
        try (LogDb db = disk.open(() -> {})) {
            checkGolden(db);
        }
    }

    /** It checks the first 24 bytes, and then looks at the version. */
    @Test
    void anOlderReleaseReadsInTheHeaderThatTheStoreIsNewer() {
        StoreHeader header = new StoreHeader(5, 6, 7);
        byte[] bytes = new byte[header.length()];
        ByteView buffer = new ByteView(bytes);
        header.encode(buffer);

        int crc = JournalLayout.crcAround(bytes, JournalLayout.HEADER_CRC, JournalLayout.HEADER_LENGTH);
        assertThat(buffer.getInt(JournalLayout.HEADER_CRC, JournalLayout.LE)).isEqualTo(crc);
        assertThat(buffer.getInt(JournalLayout.HEADER_VERSION, JournalLayout.LE))
                .isEqualTo(4);
    }

    @Test
    void theGoldenBytesHoldEveryTypeOfRecord() throws LogDbException, IOException {
        load(golden(GOLDEN).lines().toList());
        ChunkReader reader = new ChunkReader("golden", new ByteView());
        DirectoryRecord record = new DirectoryRecord();
        Set<Byte> types = new TreeSet<>();
        for (Map.Entry<byte[], byte[]> entry : store.content().entrySet()) {
            ByteView key = new ByteView(entry.getKey());
            if (key.getByte(0) == JournalLayout.CHUNK_KEY) {
                reader.parseHead(
                        new ByteView(entry.getValue()), JournalLayout.sequenceOf(key.getLong(0, ByteOrder.BIG_ENDIAN)));
                while (reader.next(record)) {
                    types.add(record.type);
                }
            }
        }

        assertThat(types)
                .containsExactly(
                        JournalLayout.APPEND,
                        JournalLayout.RELOCATE,
                        JournalLayout.RESET,
                        JournalLayout.COMPACT_PREFIX,
                        JournalLayout.REMOVE);
    }

    @Test
    void goldenBytesDecodeToTheSavedData() throws LogDbException, IOException {
        load(golden(GOLDEN).lines().toList());

        try (LogDb db = new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> {})) {
            checkGolden(db);
        }
    }

    private static void checkGolden(LogDb db) throws LogDbException {
        assertThat(db.recovered())
                .extracting(RecoveredLog::key)
                .containsExactly(FormatFixture.RESET, FormatFixture.MOVED, FormatFixture.BUSY);
        assertThat(db.recovered().get(1).hardState()).isEqualTo(new HardState(7, 2, 0));
        assertThat(db.recovered().get(2).lastWriteId()).isEqualTo(4);
        assertThat(entries(db, FormatFixture.MOVED, 1, 3)).containsExactly("1/6/i1t6", "2/6/i2t6");
        assertThat(entries(db, FormatFixture.BUSY, 29, 32)).containsExactly("29/7/i29t7", "30/7/i30t7", "31/7/i31t7");
        assertThat(db.records().get("host/ü")).isEqualTo("me".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void logFromTheGoldenBytesCanBeReset() throws LogDbException, IOException {
        load(golden(GOLDEN).lines().toList());
        ReplicaKey busy = FormatFixture.BUSY;
        ReplicaKey moved = FormatFixture.MOVED;
        try (LogDb db = new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> {})) {
            db.save(Logs.batch(
                    Logs.beginBehind(busy, 5, 20, 8), Logs.beginBehind(moved, 9, 40, 8, Logs.block(moved, 41, 42, 8))));
        }

        try (LogDb db = new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> {})) {
            assertThat(db.recovered().get(1).terms().firstIndex()).isEqualTo(41);
            assertThat(db.recovered().get(2).terms().lastIndex()).isEqualTo(20);
            assertThat(db.recovered().get(2).terms().lastTerm()).isEqualTo(8);
            assertThat(db.read(busy, 29, 32, Integer.MAX_VALUE)).isEmpty();
            assertThat(entries(db, moved, 41, 50)).containsExactly("41/8/i41t8");
        }
    }

    private static List<String> entries(LogDb db, ReplicaKey key, long low, long high) throws LogDbException {
        return Logs.entries(db.read(key, low, high, Integer.MAX_VALUE), low, high);
    }

    private String dump() {
        HexFormat hex = HexFormat.of();
        StringBuilder lines = new StringBuilder();
        store.content()
                .forEach((key, value) -> lines.append(hex.formatHex(key))
                        .append(' ')
                        .append(hex.formatHex(value))
                        .append('\n'));
        return lines.toString();
    }

    /** The records of the first file, which holds them all: where each begins, and its bytes. */
    private String dumpOfFiles() {
        ByteBuffer content = ByteBuffer.wrap(disk.files.content(0));
        long fileId = content.getLong(8); // of the first record, as the others have it
        StringBuilder lines = new StringBuilder();
        CommitRecord record = CommitRecord.at(content, 0, Long.reverseBytes(fileId));
        while (record != null) {
            int end = record.position() + record.length();
            String bytes = HexFormat.of().formatHex(content.array(), record.position(), end);
            lines.append(FILE + " " + record.position() + " " + bytes + "\n");
            record = CommitRecord.at(content, record.end(), Long.reverseBytes(fileId));
        }
        return lines.toString();
    }

    private void load(List<String> dump) {
        HexFormat hex = HexFormat.of();
        for (String line : dump) {
            int space = line.indexOf(' ');
            store.content().put(hex.parseHex(line.substring(0, space)), hex.parseHex(line.substring(space + 1)));
        }
    }

    private static String golden(String name) throws IOException {
        try (InputStream in = FormatTest.class.getResourceAsStream(name)) {
            assertThat(in).as(name).isNotNull();
            return new String(in.readAllBytes(), StandardCharsets.US_ASCII);
        }
    }
}

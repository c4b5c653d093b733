package io.flotilla.example.ondisk.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests behaviour that the state machine contract does not cover. */
class DiskMapTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private DiskMap map;

    @SuppressWarnings("NullAway.Init") // set before each test
    DiskMapTest() {}

    @BeforeEach
    void open() throws IOException {
        map = DiskMap.open(directory.resolve("a"));
    }

    @AfterEach
    void close() {
        map.close();
    }

    /**
     * A reader's slot that LMDB touches for the first time would otherwise need space, and on a full disk end the
     * process.
     */
    @Test
    void snapshotsNeedNoSpace() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory, 16);
                DiskMap other = DiskMap.open(disk.path())) {
            long free = disk.path().toFile().getUsableSpace();
            for (int i = 0; i < 500; i++) {
                var unused = other.snapshot();
            }
            assertThat(disk.path().toFile().getUsableSpace()).isEqualTo(free);
        }
    }

    @Test
    void unsyncedWritesAreDiscardedTogether() throws Exception {
        put("a", "1");
        put("b", "1");
        map.applied(2);
        map.sync();
        put("a", "2");
        map.remove(bytes("b"));
        map.applied(4);
        assertThat(get("a")).isEqualTo("2");
        assertThat(get("b")).isNull();

        map.close();
        open();

        assertThat(map.appliedIndex()).isEqualTo(2);
        assertThat(get("a")).isEqualTo("1");
        assertThat(get("b")).isEqualTo("1");
    }

    @Test
    void writesOverTheMemoryLimitAreWrittenWithoutASync() throws Exception {
        byte[] value = new byte[1 << 20];
        for (int i = 1; i <= 17; i++) {
            map.put(bytes("key " + i), value);
            map.applied(i);
        }

        map.close();
        open();

        assertThat(map.appliedIndex()).isEqualTo(16);
        assertThat(map.get(bytes("key 16"))).isEqualTo(value);
    }

    /** Truncated at any byte, or with an invalid length: the previous state is kept, also after a restart. */
    @Test
    void aBrokenSnapshotChangesNothing() throws Exception {
        put("a", "from the snapshot");
        put("b", "x");
        map.applied(7);
        ByteArrayOutputStream saved = new ByteArrayOutputStream();
        map.save(map.snapshot(), saved, () -> false);
        byte[] whole = saved.toByteArray();
        put("a", "before");
        map.applied(8);
        map.sync();

        for (int length = 0; length < whole.length; length++) {
            byte[] cut = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> recover(cut)).isInstanceOf(IOException.class);
        }
        whole[Long.BYTES] = 0x7f;
        assertThatThrownBy(() -> recover(whole)).hasMessageContaining("1 to 511 bytes");
        assertThat(get("a")).isEqualTo("before");
        map.close();
        open();
        assertThat(get("a")).isEqualTo("before");
        assertThat(map.appliedIndex()).isEqualTo(8);

        whole[Long.BYTES] = 0;
        recover(whole);
        assertThat(get("a")).isEqualTo("from the snapshot");
        assertThat(map.appliedIndex()).isEqualTo(7);
    }

    @Test
    void closeSucceedsWithAnUnsavedSnapshot() throws Exception {
        put("a", "1");
        map.applied(1);
        assertThat(map.snapshot()).isNotNull();

        map.close();

        assertThatThrownBy(() -> get("a"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("is closed");
    }

    @Test
    void fileThatIsNotAMapIsRefusedWithItsPath() throws Exception {
        Path other = Files.createDirectories(directory.resolve("b"));
        Files.writeString(other.resolve("data.mdb"), "something else".repeat(1000));

        assertThatThrownBy(() -> DiskMap.open(other))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(other + " cannot be opened");
    }

    private void recover(byte[] snapshot) throws Exception {
        map.recover(new ByteArrayInputStream(snapshot), () -> false);
    }

    private void put(String key, String value) {
        map.put(bytes(key), bytes(value));
    }

    private @Nullable String get(String key) {
        byte[] found = map.get(bytes(key));
        return found == null ? null : new String(found, UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}

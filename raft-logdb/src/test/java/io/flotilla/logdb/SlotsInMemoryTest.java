package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.logdb.internal.ByteViewProxy;
import io.flotilla.logdb.internal.SlotsInMemory;
import io.flotilla.logdb.workload.BatchSeries;
import io.flotilla.logdb.workload.StoreText;
import io.flotilla.spi.LogDb;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

/** Any directory can play the memory. */
class SlotsInMemoryTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path memory;

    @SuppressWarnings("NullAway.Init")
    private Path store;

    @SuppressWarnings("NullAway.Init")
    private Path link;

    @BeforeEach
    void makeDirectories() throws IOException {
        memory = Files.createDirectory(directory.resolve("memory"));
        store = Files.createDirectory(directory.resolve("store"));
        link = store.resolve("lock.mdb");
    }

    @Test
    void lmdbFollowsTheLinkAndTheNextOpeningFindsTheSameFile() throws IOException {
        Files.writeString(link, "of a release that kept them here");
        Path slots = SlotsInMemory.createIfAbsent(store, memory);
        assertThat(slots).startsWith(memory).isEmptyFile();
        try (Env<DirectBuffer> env = environment(store)) {
            env.txnRead().close();
            assertThat(slots).isNotEmptyFile();
            assertThat(link).isSymbolicLink().hasSameBinaryContentAs(slots);
        }
        assertThat(SlotsInMemory.createIfAbsent(store, memory)).isEqualTo(slots);
        assertThat(SlotsInMemory.isLink(link, memory)).isTrue();
    }

    @Test
    void missingSlotFileIsRecreated() throws IOException {
        Files.delete(SlotsInMemory.createIfAbsent(store, memory));
        assertThat(SlotsInMemory.createIfAbsent(store, memory)).exists();
    }

    @Test
    void copiedDirectoryGetsItsOwnReaderSlots() throws IOException {
        Path slots = SlotsInMemory.createIfAbsent(store, memory);
        Path copy = Files.createDirectory(directory.resolve("copy"));
        Files.createSymbolicLink(copy.resolve("lock.mdb"), slots);
        SlotsInMemory.remove(copy, memory);
        assertThat(slots).exists();
        assertThat(SlotsInMemory.createIfAbsent(copy, memory))
                .isNotEqualTo(slots)
                .exists();
    }

    @Test
    void slotsAreRemovedOnlyWhenNoProcessHasTheEnvironmentOpen() throws Exception {
        Path slots = SlotsInMemory.createIfAbsent(store, memory);
        environment(store).close();
        Process tool = SavingChild.start(List.of(), SlotsChild.class, store.toString(), "1");
        try {
            assertThat(tool.inputReader().readLine()).isEqualTo("slots 1");
            SlotsInMemory.remove(store, memory);
            assertThat(slots).exists();
        } finally {
            tool.destroyForcibly().waitFor();
        }
        SlotsInMemory.remove(store, memory);
        assertThat(memory).isEmptyDirectory();
        assertThat(Files.isSymbolicLink(link)).isFalse();
        SlotsInMemory.remove(store, memory);
    }

    @Test
    void foreignLinkIsNotRecognised() throws IOException {
        Path theirs = Files.createDirectories(memory.resolve("theirs")).resolve("file");
        for (Path target : List.of(theirs, memory.resolve("flotilla-1/../theirs/file"), memory.resolve("flotilla-1"))) {
            Files.deleteIfExists(link);
            Files.createSymbolicLink(link, target);
            assertThat(SlotsInMemory.isLink(link, memory)).as("%s", target).isFalse();
        }
    }

    @Test
    void fileIsUnchangedWithoutAMemoryDirectory() throws IOException {
        Files.writeString(link, "slots");
        assertThatThrownBy(() -> SlotsInMemory.createIfAbsent(store, directory.resolve("none")))
                .isInstanceOf(IOException.class);
        assertThat(link).hasContent("slots");
    }

    private static Env<DirectBuffer> environment(Path store) {
        return Env.builder(ByteViewProxy.INSTANCE)
                .mapSize(1 << 20)
                .flags(EnvFlags.MDB_NOTLS)
                .open(store);
    }

    @Test
    void directoryCopiedFromBtrfsOpensDespiteItsDanglingLink() throws Exception {
        BatchSeries series = new BatchSeries(1);
        try (LogDb db = LmdbLogDb.factory().open(store)) {
            db.save(series.batch(1));
        }
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, SlotsInMemory.MEMORY.resolve("flotilla-gone/1-2"));

        try (LogDb db = LmdbLogDb.factory().open(store)) {
            assertThat(StoreText.of(db)).isEqualTo(series.textAfter(1));
        }
    }
}

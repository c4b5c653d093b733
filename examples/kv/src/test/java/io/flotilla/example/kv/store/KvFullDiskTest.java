package io.flotilla.example.kv.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.agrona.DirectBuffer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.LmdbNativeException;
import org.lmdbjava.Txn;
import org.slf4j.LoggerFactory;

/**
 * A full disk under a node's state causes no permanent failure: applied writes stay in memory until there is space
 * again.
 */
@Tag("long")
class KvFullDiskTest {
    private static final int DISK_MB = 192;
    private static final int VALUE_BYTES = 900_000;
    private static final int EIO = 5;
    private static final int EDQUOT = 122;

    /** More than waits in memory. */
    private static final int MANY = (int) (KvStore.MAX_PENDING_BYTES / VALUE_BYTES) + 10;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path parent;

    @SuppressWarnings("NullAway.Init") // set before each test
    private SmallDisk disk;

    @BeforeEach
    void mount() throws Exception {
        disk = SmallDisk.mount(parent, DISK_MB);
    }

    @AfterEach
    void unmount() throws Exception {
        if (disk != null) {
            disk.close();
        }
    }

    @Test
    void writesThatFoundNoSpaceAreRepeatedWhenThereIsSome() throws Exception {
        try (KvStore store = KvStore.open(disk.path().resolve("kv"), "test")) {
            Path filler = disk.fill(VALUE_BYTES);
            write(store, 1, 3);
            assertThatThrownBy(store::sync)
                    .isInstanceOf(StorageFullException.class)
                    .hasMessageContaining("full");
            assertThat(store.failure()).isNull();
            assertThat(store.isFull()).isTrue();
            Files.delete(filler);
            store.sync();
            assertThat(store.isFull()).isFalse();
            assertThat(store.hasPending()).isFalse();
            assertThat(store.get(1, new byte[] {3}).revision()).isEqualTo(3);
        }
    }

    @Test
    void fullDiskAndRecoveryAreEachLoggedOnce() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(LayerFlusher.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        try (KvStore store = KvStore.open(disk.path().resolve("kv"), "test")) {
            Path filler = disk.fill(VALUE_BYTES);
            write(store, 1, 3);
            Awaitility.await().until(() -> !log.list.isEmpty());
            Files.delete(filler);
            Awaitility.await().until(() -> log.list.size() > 1);
            assertThat(log.list).extracting(ILoggingEvent::getLevel).containsExactly(Level.ERROR, Level.INFO);
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }
    }

    @Test
    void updatesWaitForSpaceWhenMemoryHoldsNoMore() throws Exception {
        try (KvStore store = KvStore.open(disk.path().resolve("kv"), "test")) {
            Path filler = disk.fill(VALUE_BYTES);
            FutureTask<Void> writer = writeBeside(store);
            Files.delete(filler);
            writer.get();
            store.sync();
            assertThat(store.get(1, new byte[] {(byte) MANY}).revision()).isEqualTo(MANY);
        }
    }

    @Test
    void blockedUpdateFailsWhenTheStoreCloses() throws Exception {
        KvStore store = KvStore.open(disk.path().resolve("kv"), "test");
        disk.fill(VALUE_BYTES);
        FutureTask<Void> writer = writeBeside(store);
        assertThatThrownBy(store::close).hasMessageContaining("full");
        assertThatThrownBy(writer::get)
                .hasCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("closed");
    }

    /** Writes more than memory holds; returns when the writer can only wait. */
    private static FutureTask<Void> writeBeside(KvStore store) throws KvStoreException {
        write(store, 1, 3);
        assertThatThrownBy(store::sync).isInstanceOf(StorageFullException.class); // nothing is cut any more
        FutureTask<Void> task = new FutureTask<>(() -> {
            write(store, 4, MANY);
            return null;
        });
        Thread writer = new Thread(task, "writer");
        writer.start();
        Awaitility.await().until(() -> store.pendingBytes() > KvStore.MAX_PENDING_BYTES);
        assertThat(task.isDone()).isFalse();
        return task;
    }

    private static void write(KvStore store, int first, int last) throws KvStoreException {
        for (int i = first; i <= last; i++) {
            byte[] value = new byte[VALUE_BYTES];
            value[0] = (byte) i;
            new KvStateMachine(store, 1)
                    .update(new CommandList(
                            i,
                            List.of(KvCommand.put(new byte[] {(byte) i}, value).encode())));
        }
    }

    /** LMDB reports EIO for a partial write, and an exceeded quota also counts as a full disk. */
    @Test
    void fullDiskIsDistinguishedFromBrokenDisk() throws Exception {
        KvEnvironment environment =
                KvEnvironment.open(Files.createDirectories(disk.path().resolve("kv")), "test");
        try {
            assertThat(environment.isFull(failure(EIO))).isFalse();
            assertThat(disk.path().resolve("kv")).isDirectoryNotContaining("glob:**room*");
            assertThat(environment.isFull(failure(EDQUOT))).isTrue();
            Path filler = disk.fill(VALUE_BYTES);
            assertThat(environment.isFull(failure(EIO))).isTrue();
            Files.delete(filler);
            assertThat(environment.isFull(failure(EIO)))
                    .as("space that came while the write failed")
                    .isTrue();
            Awaitility.await().until(() -> !environment.isFull(failure(EIO)));
        } finally {
            environment.close();
        }
    }

    @Test
    void snapshotOnAFullDiskCanBeRetried() throws Exception {
        try (KvStore store = KvStore.open(disk.path().resolve("kv"), "test")) {
            KvStateMachine machine = new KvStateMachine(store, 1);
            Path filler = disk.fill(VALUE_BYTES);
            write(store, 1, 3);
            assertThatThrownBy(machine::prepareSnapshot).isInstanceOf(StorageFullException.class);
            Files.delete(filler);
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            machine.saveSnapshot(machine.prepareSnapshot(), out, () -> false);
            assertThat(out.size()).isGreaterThan(3 * VALUE_BYTES);
        }
    }

    /** A reader's slot that LMDB touches for the first time would otherwise need space, and end the process. */
    @Test
    void readersNeedNoSpace() throws Exception {
        Path directory = Files.createDirectories(disk.path().resolve("kv"));
        List<Txn<DirectBuffer>> readers = new ArrayList<>();
        try (KvEnvironment environment = KvEnvironment.open(directory, "test")) {
            long free = directory.toFile().getUsableSpace();
            for (int i = 0; i < KvEnvironment.MAX_READERS; i++) {
                readers.add(environment.beginRead());
            }
            assertThat(directory.toFile().getUsableSpace()).isEqualTo(free);
            readers.forEach(Txn::close);
        }
    }

    /** As LMDB reports a code that it has no name for. */
    private static LmdbNativeException failure(int code) throws ReflectiveOperationException {
        Constructor<LmdbNativeException> made =
                LmdbNativeException.class.getDeclaredConstructor(int.class, String.class);
        made.setAccessible(true);
        return made.newInstance(code, "code " + code);
    }
}

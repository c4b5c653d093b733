package io.flotilla.logdb;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.large;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.internal.ByteViewProxy;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

/** LMDB has 126 places for readers, of all processes together. */
@Tag("long")
@Tag("release")
class ReaderSlotsTest {
    private static final int READERS = 200;
    private static final int ALL = 126;
    private static final int DISK_MB = 64;
    private static final int VALUE_BYTES = 1 << 20;
    private static final ReplicaKey KEY = new ReplicaKey(4, 1);
    private static final EntryBlock BLOCK = large(KEY, 1, 1, 50_000);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path directory;

    /** A process that reads the store beside its host until it is killed. */
    private record Tool(Process process, int slots) implements AutoCloseable {
        static Tool start(Path directory, int slots) throws IOException {
            Process process =
                    SavingChild.start(List.of(), SlotsChild.class, directory.toString(), Integer.toString(slots));
            String said = String.valueOf(process.inputReader().readLine());
            assertThat(said).startsWith("slots ");
            return new Tool(process, Integer.parseInt(said.substring("slots ".length())));
        }

        @Override
        public void close() throws InterruptedException {
            process.destroyForcibly().waitFor();
        }
    }

    private LogDb open() throws LogDbException {
        return LmdbLogDb.factory().open(directory);
    }

    @Test
    void moreReadersThanThereAreSlotsWaitForOneAnother() throws Exception {
        try (LogDb db = open()) {
            db.save(batch(append(KEY, 1, BLOCK)));
            readByAllAtOnce(db);
        }
    }

    @Test
    void openStoreKeepsItsSlotsWhenAToolTakesTheRest() throws Exception {
        try (LogDb db = open()) {
            db.save(batch(append(KEY, 1, BLOCK)));
            try (Tool tool = Tool.start(directory, ALL)) {
                assertThat(tool.slots).isGreaterThan(100);
                readByAllAtOnce(db);
                db.save(batch(append(KEY, 2, large(KEY, 2, 1, 10))));
            }
            assertThat(db.read(KEY, 1, 3, Integer.MAX_VALUE)).hasSize(2);
        }
    }

    @Test
    void openFailsWhileAllSlotsAreTakenAndSucceedsAfterwards() throws Exception {
        try (LogDb db = open()) {
            db.save(batch(append(KEY, 1, BLOCK)));
        }
        try (Tool tool = Tool.start(directory, ALL)) {
            assertThat(tool.slots).isEqualTo(ALL);
            assertThatThrownBy(this::open)
                    .isInstanceOfSatisfying(
                            LogDbException.class, e -> assertThat(e.reason()).isEqualTo(Reason.UNUSABLE))
                    .hasMessageContaining("data.mdb")
                    .hasMessageContaining("maxreaders reached");
        }
        try (LogDb db = open()) {
            readByAllAtOnce(db);
        }
    }

    /** A slot that LMDB touches for the first time would otherwise need space, and on a full disk end the process. */
    @Test
    void readerSlotsNeedNoDiskSpace() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory, DISK_MB)) {
            Path store = disk.path().resolve("store");
            try (LogDb db = LmdbLogDb.factory().open(store)) {
                long free = store.toFile().getUsableSpace();
                try (Tool tool = Tool.start(store, ALL)) {
                    assertThat(tool.slots).isGreaterThan(100);
                    assertThat(store.toFile().getUsableSpace()).isEqualTo(free);
                }
            }
        }
    }

    @Test
    void slotsOfAKilledProcessAreFreeThoughAToolHasTheStoreOpen() throws Exception {
        open().close();
        try (Tool tool = Tool.start(directory, 1)) {
            try (Tool killed = Tool.start(directory, ALL)) {
                assertThat(tool.slots + killed.slots).isEqualTo(ALL);
            }
            try (LogDb db = open()) {
                db.save(batch(append(KEY, 1, BLOCK)));
                readByAllAtOnce(db);
            }
        }
    }

    /**
     * In a container every process may have the same id; the earlier one is played by an environment that this process
     * does not close.
     */
    @Test
    void slotsOfAnEarlierProcessWithTheSameIdAreFreeThoughAToolHasTheStoreOpen() throws Exception {
        open().close();
        try (Tool tool = Tool.start(directory, 1)) {
            Env<DirectBuffer> earlier = Env.builder(ByteViewProxy.INSTANCE)
                    .flags(EnvFlags.MDB_NOTLS)
                    .open(directory);
            for (int slot = tool.slots; slot < ALL - 1; slot++) {
                var unused = earlier.txnRead();
            }
            try (LogDb db = open()) {
                db.save(batch(append(KEY, 1, BLOCK)));
                readByAllAtOnce(db);
            }
        }
    }

    /** Pages visible to a reader are not reused, so they must be released when the reader dies. */
    @Test
    void aReaderThatWasKilledDoesNotMakeTheFileGrow() throws Exception {
        LmdbStore store = new LmdbStore(directory, LmdbStore.MAP_BYTES);
        try {
            rewrite(store, 4);
            try (Tool killed = Tool.start(directory, 1)) {
                assertThat(killed.slots).isEqualTo(1);
            }
            long before = store.fileBytes();
            rewrite(store, 100);
            assertThat(store.fileBytes()).isLessThan(before + 10 * VALUE_BYTES);
        } finally {
            store.close();
        }
    }

    /** Writes one value again and again. */
    private static void rewrite(LmdbStore store, int times) throws LogDbException {
        DirectBuffer key = new ByteView(ByteBuffer.allocateDirect(1));
        for (int i = 0; i < times; i++) {
            try (OrderedStore.Write write = store.beginWrite(VALUE_BYTES, false)) {
                write.put(key, 1, VALUE_BYTES).setMemory(0, VALUE_BYTES, (byte) i);
                write.commit();
            }
        }
    }

    private static void readByAllAtOnce(LogDb db) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(READERS);
        try {
            CyclicBarrier together = new CyclicBarrier(READERS);
            Callable<List<EntryBlock>> read = () -> {
                together.await();
                return db.read(KEY, 1, 2, 1);
            };
            List<Future<List<EntryBlock>>> all = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                all.add(threads.submit(read));
            }
            for (Future<List<EntryBlock>> one : all) {
                assertThat(one.get())
                        .singleElement()
                        .satisfies(block -> assertThat(block.bytes()).isEqualTo(BLOCK.bytes()));
            }
        } finally {
            threads.shutdown();
        }
    }
}

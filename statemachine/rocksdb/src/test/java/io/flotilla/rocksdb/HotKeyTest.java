package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every write goes to the hot key and to an ordinary one, so all views must find the same in both. */
class HotKeyTest {
    private static final byte[] HOT = {1};
    private static final byte[] TWIN = {2};

    @TempDir
    Path directory;

    private RocksDbStores stores;
    private Database database;
    private long index;

    @BeforeEach
    void open() throws IOException {
        stores = new RocksDbStores(directory, 8 << 20);
        database = new Database(stores.newOptions(), directory);
        database.keepOnHeap(HOT);
    }

    @AfterEach
    void close() {
        database.close();
        stores.close();
    }

    @Test
    void viewsOfAllAgesAgreeWithTheDatabase() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        for (int opening = 0; opening < 5; opening++) {
            List<SnapshotView> views = new ArrayList<>(List.of(database.newSnapshot()));
            for (int number = 0; number < 40; number++) {
                BatchView batch = database.newBatch();
                for (int writes = random.nextInt(3); writes > 0; writes--) {
                    write(batch, random.nextInt(4) == 0 ? null : new byte[] {(byte) random.nextInt()});
                    views.add(database.newSnapshot());
                }
                assertAgrees(batch);
                if (random.nextInt(5) > 0) {
                    database.commit(batch, new LastApplied(++index, 0));
                }
                batch.release();
                views.add(database.newSnapshot());
                views.forEach(HotKeyTest::assertAgrees);
            }
            views.forEach(SnapshotView::release);
            close();
            open();
        }
    }

    @Test
    void concurrentLookupsSeeTheirOwnSnapshot() throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        var reader = new FutureTask<>(() -> {
            while (!done.get()) {
                SnapshotView view = database.newSnapshot();
                try {
                    assertAgrees(view);
                } finally {
                    view.release();
                }
            }
            return true;
        });
        new Thread(reader).start();
        try {
            for (int number = 0; number < 3_000; number++) {
                commit(new byte[] {(byte) number});
            }
        } finally {
            done.set(true);
            reader.get();
        }
    }

    @Test
    void callersCannotChangeTheKeptValue() {
        byte[] value = {7};
        commit(value);
        value[0] = 8;
        SnapshotView view = database.newSnapshot();
        Objects.requireNonNull(view.get(HOT))[0] = 9;

        assertThat(view.get(HOT)).containsExactly(7);
        view.release();
    }

    @Test
    void getOfTheHotKeyReadsNoBlock() {
        commit(new byte[] {7});
        database.flush();
        SnapshotView view = database.newSnapshot();
        double before = blocksRead();

        assertThat(view.get(HOT)).containsExactly(7);
        assertThat(blocksRead()).isEqualTo(before);
        assertThat(view.get(TWIN)).containsExactly(7);
        assertThat(blocksRead()).isGreaterThan(before);
        view.release();
    }

    private double blocksRead() {
        return stores.metric(RocksDbMetric.CACHE_HITS) + stores.metric(RocksDbMetric.CACHE_MISSES);
    }

    private void commit(byte[] value) {
        BatchView batch = database.newBatch();
        write(batch, value);
        database.commit(batch, new LastApplied(++index, 0));
        batch.release();
    }

    private static void write(WriteView batch, byte @Nullable [] value) {
        if (value == null) {
            batch.deleteRange(HOT, null, 2);
        } else {
            batch.put(HOT, value);
            batch.put(TWIN, value);
        }
    }

    private static void assertAgrees(ReadView view) {
        assertThat(view.get(HOT)).isEqualTo(view.get(TWIN));
    }
}

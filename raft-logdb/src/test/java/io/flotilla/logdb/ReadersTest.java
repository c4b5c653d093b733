package io.flotilla.logdb;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.block;
import static io.flotilla.testkit.Logs.compact;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.journal.JournalLogDb;
import io.flotilla.logdb.store.InterruptedStore;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers beside the writer and beside the end. */
class ReadersTest {
    private static final ReplicaKey KEY = new ReplicaKey(9, 2);

    private static void giveUpAndFree(LogDb db) {
        try {
            db.save(batch(compact(KEY, 2, 2)));
            db.save(batch(append(KEY, 3, block(KEY, 4, 5, 1))));
            db.save(batch(append(KEY, 4, block(KEY, 5, 6, 1))));
        } catch (LogDbException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Between its look at where the blocks are and its view of the store nothing is freed, however quick the writer is.
     */
    @Test
    void readSucceedsWhileItsEntriesAreCompacted() throws Exception {
        InterruptedStore store = new InterruptedStore();
        LogDb db = new JournalLogDb(store, new Compactor.Effort(0, 1), () -> {});
        db.save(batch(append(KEY, 1, block(KEY, 1, 4, 1))));
        Thread writer = new Thread(() -> giveUpAndFree(db));
        store.beforeNextView(() -> {
            writer.start();
            Awaitility.await()
                    .until(() -> Set.of(Thread.State.BLOCKED, Thread.State.TERMINATED)
                            .contains(writer.getState()));
        });
        assertThat(db.read(KEY, 3, 4, 1000)).hasSize(1);
        writer.join();
        assertThat(db.read(KEY, 5, 6, 1000)).hasSize(1);
    }

    /** A store of LMDB that is closed beside a commit ends the process. */
    @Test
    void closeWaitsForASaveAndLaterSavesAreRefused() throws Exception {
        List<String> order = Collections.synchronizedList(new ArrayList<>());
        InterruptedStore store = new InterruptedStore();
        LogDb db = new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> order.add("closed"));
        Thread closing = new Thread(() -> close(db));
        store.beforeNextChange(() -> {
            closing.start();
            Awaitility.await()
                    .until(() -> Set.of(Thread.State.BLOCKED, Thread.State.TERMINATED)
                            .contains(closing.getState()));
            order.add("saved");
        });
        db.save(batch(append(KEY, 1, block(KEY, 1, 4, 1))));
        closing.join();
        assertThat(order).containsExactly("saved", "closed");
        assertThatThrownBy(() -> db.save(batch(append(KEY, 2, block(KEY, 4, 5, 1)))))
                .isInstanceOfSatisfying(
                        LogDbException.class, e -> assertThat(e.reason()).isEqualTo(Reason.CLOSED));
    }

    private static void close(LogDb db) {
        try {
            db.close();
        } catch (LogDbException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void closeWaitsForOpenViews(@TempDir Path directory) throws Exception {
        LmdbStore store = new LmdbStore(directory, 1 << 20);
        OrderedStore.Read view = store.beginRead();
        Thread closing = new Thread(store::close);
        closing.start();
        Awaitility.await()
                .until(() ->
                        Set.of(Thread.State.WAITING, Thread.State.TERMINATED).contains(closing.getState()));
        assertThat(closing.isAlive()).isTrue();
        view.close();
        closing.join();
        assertThatThrownBy(store::beginRead).isInstanceOf(LogDbException.class).hasMessageContaining("is closed");
    }
}

package io.flotilla.logdb.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.store.InterruptedStore;
import io.flotilla.logdb.workload.StoreSeeds;
import io.flotilla.model.LogWrite;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/**
 * A reader pauses between looking up its blocks and opening its view of the store. Meanwhile the writer tries to
 * compact, move and free those blocks.
 */
@Tag("slow")
class ReadersProperties {
    private static final int READS = 20;
    private static final int ENTRY_BYTES = 2_000;

    @Property(tries = 25, shrinking = ShrinkingMode.OFF)
    void readSucceedsWhileItsEntriesAreCompacted(@ForAll long drawn) {
        StoreSeeds.run(ReadersProperties.class, drawn, seed -> {
            Random random = new Random(seed);
            InterruptedStore store = new InterruptedStore();
            GrowingLogs logs = new GrowingLogs(random, 1 + random.nextInt(5));
            LogDb db = new JournalLogDb(store, new Compactor.Effort(0, 1 + random.nextInt(9_000)), () -> {});
            for (int i = 0; i < READS; i++) {
                WriteBatch batch = logs.grow(ENTRY_BYTES);
                db.save(batch);
                List<WriteBatch> meanwhile = List.of(logs.giveUp(8), logs.grow(10), logs.grow(10), logs.grow(10));
                FutureTask<Void> saves = new FutureTask<>(() -> save(db, meanwhile));
                if (batch.isEmpty()) {
                    saves.run();
                } else {
                    store.beforeNextView(() -> runUntilItWaits(saves));
                    LogWrite told =
                            batch.writes().get(random.nextInt(batch.writes().size()));
                    long index = told.blocks().get(0).lastIndex();
                    assertThat(db.read(told.key(), index, index + 1, 1)).hasSize(1);
                }
                saves.get();
            }
        });
    }

    private static Void save(LogDb db, List<WriteBatch> batches) throws Exception {
        for (WriteBatch batch : batches) {
            db.save(batch);
        }
        return null;
    }

    /** Until the writer's thread has ended, or waits for the reader. */
    private static void runUntilItWaits(Runnable saves) {
        Thread writer = new Thread(saves);
        writer.start();
        while (writer.getState() != Thread.State.BLOCKED && writer.getState() != Thread.State.TERMINATED) {
            Thread.onSpinWait();
        }
    }
}

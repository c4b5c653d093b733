package io.flotilla.logdb.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.workload.StoreSeeds;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.WriteBatch;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/**
 * A store on a disk of limited size accepts batches that fit, frees space where it can, and continues after its logs
 * are compacted.
 */
@Tag("slow")
class FullStoreProperties {
    private static final int MEGABYTE = 1 << 20;
    private static final int BATCHES = 100;

    /** Of those that stand together in a chunk, some of which are given up and some not. */
    private static final int ENTRY_BYTES = 60_000;

    /** A transaction's overhead beyond the blocks of its batch. */
    private static final int ROOM_BESIDE = 128 * 1024;

    /** Enough to relocate the blocks of a chunk. */
    private static final int RESERVE_BYTES = 2 * JournalLayout.MAX_VALUE_LENGTH;

    /** After so many the store has moved everything that can be moved. */
    private static final int MAX_TRIES = 300;

    @Property(tries = 80, shrinking = ShrinkingMode.OFF)
    void batchThatFitsIsAccepted(@ForAll long drawn) {
        StoreSeeds.run(FullStoreProperties.class, drawn, seed -> new TightStore(new Random(seed)).run());
    }

    private static final class TightStore {
        private final Random random;
        private final InMemoryOrderedStore store = new InMemoryOrderedStore();
        private final LogDb db;
        private final GrowingLogs logs;
        private final long diskBytes;

        private TightStore(Random random) throws LogDbException {
            this.random = random;
            db = new JournalLogDb(store, new Compactor.Effort(0, 20_000), () -> {});
            logs = new GrowingLogs(random, 6 + random.nextInt(4));
            store.setReserve(RESERVE_BYTES);
            diskBytes = (16L + random.nextInt(8)) * MEGABYTE;
        }

        private void run() throws LogDbException {
            int taken = 0;
            while (taken < BATCHES) {
                boolean large = random.nextInt(8) == 0;
                WriteBatch batch = logs.grow(large ? MEGABYTE / 2 : ENTRY_BYTES);
                boolean fits = takes(batch);
                if (fits) {
                    taken++;
                } else {
                    logs.takeBack(batch);
                }
                if (!fits || random.nextInt(20) == 0) {
                    measure(Long.MAX_VALUE);
                    db.save(logs.giveUp(2 + random.nextInt(3)));
                }
            }
        }

        /** Tries as a log writer does, until the batch is taken or the disk is too small for it. */
        private boolean takes(WriteBatch batch) throws LogDbException {
            long bytes = GrowingLogs.blockBytes(batch) + ROOM_BESIDE;
            long othersLeave = random.nextBoolean() ? bytes : Long.MAX_VALUE;
            for (int i = 0; i < MAX_TRIES; i++) {
                long free = measure(othersLeave);
                try {
                    db.save(batch);
                    return true;
                } catch (StoreFullException e) {
                    assertThat(bytes).as("bytes refused").isGreaterThan(free);
                }
            }
            assertThat(2 * db.info().liveBytes() + bytes).as("bytes needed").isGreaterThan(diskBytes);
            return false;
        }

        /** The free space, which other users of the disk may reduce. */
        private long measure(long othersLeave) {
            long free = Math.min(othersLeave, diskBytes - store.fileBytes());
            store.setRoom(free);
            return free;
        }
    }
}

package io.flotilla.logdb.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.StoreTally;
import io.flotilla.logdb.workload.StoreSeeds;
import io.flotilla.model.EntryBlock;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/** After random histories, the journal frees space incrementally, and eventually all of it. */
@Tag("slow")
class SpaceProperties {
    private static final int BATCHES = 100;

    /** A relocated block has to be relocated again. */
    private static final int ROUNDS = 2;

    private static final int DAMAGED_CHUNKS = 3;

    /** Of entries that stand together in a batch. */
    private static final int ENTRY_BYTES = 4_000;

    /** The overhead of the header, the chunks' heads and the blocks' records. */
    private static final int OVERHEAD = 4_096;

    private static final int OVERHEAD_OF_A_REPLICA = 300;

    /**
     * The most chunks that a small transaction frees, and the bytes that a large one must write for each further chunk.
     */
    private static final int FREED_CHUNKS = 64;

    private static final int BYTES_PER_FREED_CHUNK = 16 * 1024;

    /** The growth of one log while the others are compacted: many small appends, or a few large ones. */
    private static final int LARGE_BYTES = 50_000;

    private static final int LARGE_BATCHES = 8;

    /** Makes compaction move everything again and again. */
    private static final long EVERYTHING_IS_WASTE = 1L << 40;

    /** A store and its compaction budget per transaction. */
    private static final class Ground {
        private final StoreTally tally = new StoreTally();
        private final InMemoryOrderedStore store;
        private final Compactor.Effort effort;
        private final LogDb db;
        private long mostWritten;

        private Ground(Random random, Compactor.Effort effort) throws LogDbException {
            store = new InMemoryOrderedStore(random, tally);
            this.effort = effort;
            db = new JournalLogDb(store, effort, () -> {});
        }

        /** Saves a batch, and checks that the bytes relocated and freed with it are proportional to its size. */
        private void save(WriteBatch batch, int replicas) throws LogDbException {
            long deletes = tally.deletes.sum();
            long before = tally.written.sum();
            db.save(batch);
            long bytes = GrowingLogs.blockBytes(batch);
            long written = tally.written.sum() - before;
            assertThat(tally.deletes.sum() - deletes)
                    .as("keys removed along with %d bytes, including relocated blocks", written)
                    .isLessThanOrEqualTo(FREED_CHUNKS + written / BYTES_PER_FREED_CHUNK + 2L * replicas);
            long overhead = OVERHEAD + (long) OVERHEAD_OF_A_REPLICA * replicas;
            assertThat(written)
                    .as("bytes written for a batch of %d", bytes)
                    .isLessThanOrEqualTo(3 * bytes + effort.budgetBytes() + mostWritten + overhead);
            mostWritten = Math.max(mostWritten, written);
        }
    }

    @Property(tries = 80, shrinking = ShrinkingMode.OFF)
    void compactedSpaceIsFreedIncrementally(@ForAll long drawn) {
        StoreSeeds.run(SpaceProperties.class, drawn, seed -> {
            Random random = new Random(seed);
            Ground ground = new Ground(random, new Compactor.Effort(0, random.nextInt(3) != 0 ? 1 : 5_000));
            GrowingLogs logs = new GrowingLogs(random, 2 + random.nextInt(12));
            int bytes = random.nextBoolean() ? LARGE_BYTES : 10;
            for (int round = 0; round < ROUNDS; round++) {
                for (int i = 0; i < BATCHES; i++) {
                    ground.save(logs.grow(ENTRY_BYTES), logs.replicas());
                }
                if (round == ROUNDS - 1 && random.nextBoolean()) {
                    damageChunks(random, ground.store);
                }
                ground.save(logs.giveUp(8), logs.replicas());
                for (int i = 0; i < (bytes == LARGE_BYTES ? LARGE_BATCHES : 2 * BATCHES); i++) {
                    WriteBatch batch = new WriteBatch();
                    batch.writes().add(logs.grow(0, bytes, 1));
                    ground.save(batch, logs.replicas());
                }
            }
            long needed = ground.db.info().liveBytes();
            assertThat(ground.store.fileBytes())
                    .as("bytes taken by %d that are needed", needed)
                    .isLessThanOrEqualTo(2 * needed + 2L * bytes + (1 + DAMAGED_CHUNKS) * ground.mostWritten);
        });
    }

    /** Were a removal remembered for ever, each replica that a host ever had would cost it something. */
    @Property(tries = 40, shrinking = ShrinkingMode.OFF)
    void removedReplicasEventuallyLeaveNoData(@ForAll long drawn) {
        StoreSeeds.run(SpaceProperties.class, drawn, seed -> {
            Random random = new Random(seed);
            Ground ground = new Ground(random, new Compactor.Effort(-EVERYTHING_IS_WASTE, 20_000));
            GrowingLogs logs = new GrowingLogs(random, 2 + random.nextInt(12));
            int count = 1 + random.nextInt(BATCHES / 2);
            for (int i = 0; i < count; i++) {
                ground.save(logs.grow(ENTRY_BYTES), logs.replicas());
            }
            ground.save(logs.removeOthers(), logs.replicas());
            for (int i = 0; i < BATCHES; i++) {
                WriteBatch batch = new WriteBatch();
                batch.writes().add(logs.grow(0, 10, 1));
                ground.save(batch, logs.replicas());
            }
            assertThat(ground.store.content().keySet().stream().filter(key -> key[0] == JournalLayout.STATE_KEY))
                    .as("states")
                    .hasSizeLessThanOrEqualTo(1);
        });
    }

    /** No block of them can be moved any more: they stay, and take no other's turn. */
    private static void damageChunks(Random random, InMemoryOrderedStore store) {
        List<byte[]> chunks = store.content().values().stream()
                .filter(value -> Checksums.isChunk(new ByteView(value)))
                .toList();
        for (int n = 0; n < DAMAGED_CHUNKS; n++) {
            byte[] chunk = chunks.get(random.nextInt(chunks.size()));
            int records = new ByteView(chunk).getInt(JournalLayout.CHUNK_RECORDS_LENGTH, JournalLayout.LE);
            for (int i = JournalLayout.CHUNK_HEAD_LENGTH + records; i < chunk.length; i += EntryBlock.HEADER_LENGTH) {
                chunk[i] ^= (byte) (1 << n);
            }
        }
    }
}

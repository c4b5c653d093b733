package io.flotilla.logdb.journal;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.beginBehind;
import static io.flotilla.testkit.Logs.block;
import static io.flotilla.testkit.Logs.compact;
import static io.flotilla.testkit.Logs.large;
import static io.flotilla.testkit.Logs.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.model.HardState;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which data the journal moves, and how much. Each batch has a large block of one replica and a small block of
 * another, and the large blocks are compacted away.
 */
class JournalCompactionTest {
    private static final ReplicaKey LARGE = new ReplicaKey(10, 1);
    private static final ReplicaKey SMALL = new ReplicaKey(11, 1);
    private static final int LARGE_BYTES = 20_000;
    private static final int BATCHES = 60;

    private final InMemoryOrderedStore store = new InMemoryOrderedStore();
    private long writeId = 1;

    private LogDb open(Compactor.Effort effort) throws LogDbException {
        return new JournalLogDb(store, effort, () -> {});
    }

    private void fill(LogDb db) throws LogDbException {
        for (int i = 1; i <= BATCHES; i++) {
            writeId++;
            db.save(batch(
                    append(LARGE, writeId, large(LARGE, i, 1, LARGE_BYTES)),
                    append(SMALL, writeId, block(SMALL, i, i + 1, 1))));
        }
    }

    private void giveUp(LogDb db) throws LogDbException {
        writeId++;
        db.save(batch(compact(LARGE, writeId, BATCHES)));
    }

    private void saveLittle(LogDb db, int times) throws LogDbException {
        for (int i = 0; i < times; i++) {
            writeId++;
            db.save(batch(state(LARGE, writeId, new HardState(writeId, 1, 0))));
        }
    }

    /** Chunks, or parts of them. */
    private long chunks() {
        return store.content().keySet().stream()
                .filter(key -> key[0] == JournalLayout.CHUNK_KEY)
                .count();
    }

    /**
     * It is the emptiest of all and every transaction moves one chunk only: tried again and again it would keep all
     * others from their turn.
     */
    @Test
    void damagedChunkDoesNotBlockCompactionOfOthers() throws LogDbException {
        ReplicaKey damaged = new ReplicaKey(9, 2);
        ReplicaKey gone = new ReplicaKey(9, 3);
        LogDb db = open(new Compactor.Effort(0, 1));
        db.save(batch(append(gone, 1, large(gone, 1, 1, LARGE_BYTES)), append(damaged, 1, block(damaged, 1, 3, 1))));
        byte[] chunk = store.content().lastEntry().getValue();
        chunk[chunk.length - 1] ^= 4;
        fill(db);
        db.save(batch(compact(gone, 2, 1)));
        giveUp(db);
        saveLittle(db, 2 * BATCHES);
        assertThat(store.fileBytes()).isLessThan(10 * LARGE_BYTES);
    }

    @Test
    void chunksOfAResetLogAreFreed() throws LogDbException {
        LogDb db = open(new Compactor.Effort(0, 4_000));
        fill(db);
        writeId++;
        db.save(batch(beginBehind(LARGE, writeId, 5, 1), beginBehind(SMALL, writeId, 2 * BATCHES, 1)));
        saveLittle(db, 3);
        assertThat(chunks()).isLessThan(3);
        assertThat(store.fileBytes()).isLessThan(LARGE_BYTES);
    }

    @Test
    void tombstoneIsFreedWithoutCompactionButOnlyAfterTheOlderRecords() throws LogDbException {
        LogDb db = open(Compactor.Effort.DEFAULT);
        ReplicaKey other = new ReplicaKey(12, 1);
        db.save(batch(append(SMALL, 1, block(SMALL, 1, 2, 1)), append(other, 1, block(other, 1, 2, 1))));
        remove(db, SMALL);
        saveLittle(db, 3);
        assertThat(chunks()).as("the shared chunk and the tombstone").isEqualTo(2);

        remove(db, other);
        saveLittle(db, 3);
        assertThat(chunks()).isZero();
        assertThat(open(Compactor.Effort.DEFAULT).recovered())
                .map(log -> log.key())
                .containsExactly(LARGE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tombstoneWithoutOlderRecordsIsFreed(boolean reopen) throws LogDbException {
        LogDb db = open(Compactor.Effort.DEFAULT);
        db.save(batch(state(SMALL, 1, new HardState(1, 1, 0))));
        remove(db, SMALL);
        assertThat(chunks()).isOne();

        saveLittle(reopen ? open(Compactor.Effort.DEFAULT) : db, 1);
        assertThat(chunks()).isZero();
    }

    @Test
    void thousandsOfRemovedReplicasStartACompactionBelowTheSpareBytes() throws LogDbException {
        LogDb db = open(Compactor.Effort.DEFAULT);
        WriteBatch removals = new WriteBatch();
        for (int i = 1; i <= BATCHES; i++) {
            WriteBatch shared = batch(append(SMALL, i, block(SMALL, i, i + 1, 1)));
            for (int j = 0; j < 100; j++) {
                ReplicaKey job = new ReplicaKey(100L * i + j, 1);
                shared.writes().add(append(job, 1, large(job, 1, 1, 1_000)));
                removals.remove(job);
            }
            db.save(shared);
        }
        long before = store.fileBytes();

        db.save(removals);
        saveLittle(db, 100);

        assertThat(store.fileBytes()).isLessThan(before * 2 / 3);
    }

    private static void remove(LogDb db, ReplicaKey key) throws LogDbException {
        WriteBatch batch = new WriteBatch();
        batch.remove(key);
        db.save(batch);
    }

    @Test
    void smallBatchCompactsFewChunks() throws LogDbException {
        LogDb db = open(new Compactor.Effort(0, 4_000));
        fill(db);
        long before = chunks();
        giveUp(db);
        saveLittle(db, 3);
        assertThat(chunks()).isGreaterThan(before / 2);
        saveLittle(db, 2 * BATCHES);
        assertThat(chunks()).isLessThan(before / 2);
    }

    /** Larger batches can create more garbage, so the amount moved grows with the batch size. */
    @Test
    void largeBatchCompactsManyChunks() throws LogDbException {
        LogDb db = open(new Compactor.Effort(0, 1));
        fill(db);
        long before = chunks();
        giveUp(db);
        writeId++;
        db.save(batch(append(LARGE, writeId, large(LARGE, BATCHES + 1, 1, 10 * LARGE_BYTES))));
        saveLittle(db, 1);
        assertThat(chunks()).isLessThan(before / 2);
    }

    /** The data that could be moved with the batch would need twice as much space again. */
    @Test
    void batchThatFitsIsAcceptedEvenIfFullCompactionDoesNotFit() throws LogDbException {
        int batchBytes = 2 << 20;
        LogDb db = open(new Compactor.Effort(0, LARGE_BYTES));
        for (int i = 1; i <= BATCHES; i++) {
            writeId++;
            db.save(batch(
                    append(LARGE, writeId, large(LARGE, i, 1, 7 * LARGE_BYTES)),
                    append(SMALL, writeId, large(SMALL, i, 1, 4 * LARGE_BYTES))));
        }
        giveUp(db);
        long before = store.fileBytes();
        store.setRoom(batchBytes + (128 << 10));
        writeId++;
        db.save(batch(append(LARGE, writeId, large(LARGE, BATCHES + 1, 1, batchBytes))));
        assertThat(store.fileBytes() - before)
                .as("a little is moved nevertheless")
                .isGreaterThan(batchBytes + 4 * LARGE_BYTES);
    }

    @Test
    void chunksWrittenBeforeOpeningAreFreedToo() throws LogDbException {
        fill(open(Compactor.Effort.DEFAULT));
        LogDb db = open(Compactor.Effort.DEFAULT);
        writeId++;
        db.save(batch(compact(LARGE, writeId, BATCHES), compact(SMALL, writeId, BATCHES)));
        saveLittle(db, 10);
        assertThat(store.fileBytes()).isLessThan(2 * LARGE_BYTES);
    }
}

package io.flotilla.testkit;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.beginBehind;
import static io.flotilla.testkit.Logs.block;
import static io.flotilla.testkit.Logs.compact;
import static io.flotilla.testkit.Logs.entries;
import static io.flotilla.testkit.Logs.large;
import static io.flotilla.testkit.Logs.state;
import static io.flotilla.testkit.Logs.uid;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * The part of {@link LogDbContract} about logs of which nothing stays: a snapshot takes their place, or their replica
 * is removed. And the store under test.
 */
@SuppressWarnings("NullAway.Init") // the store is opened by the first call of db()
abstract class LogStartContract {
    static final ReplicaKey A = new ReplicaKey(1, 1);
    static final ReplicaKey B = new ReplicaKey(2, 3);
    static final int ALL = Integer.MAX_VALUE;

    private @Nullable LogDb opened;

    /**
     * Opens this test's store, which is empty the first time and keeps its data afterwards. It is not open elsewhere.
     */
    protected abstract LogDb open() throws LogDbException;

    @AfterEach
    void closeTheStore() throws LogDbException {
        if (opened != null) {
            opened.close();
        }
    }

    final LogDb db() throws LogDbException {
        LogDb db = opened;
        if (db == null) {
            db = open();
            opened = db;
        }
        return db;
    }

    final LogDb reopen() throws LogDbException {
        db().close();
        opened = null;
        return db();
    }

    final List<String> read(ReplicaKey key, long low, long high) throws LogDbException {
        return entries(db().read(key, low, high, ALL), low, high);
    }

    final RecoveredLog recoveredAfterReopening(ReplicaKey key) throws LogDbException {
        return reopen().recovered().stream()
                .filter(log -> log.key().equals(key))
                .findFirst()
                .orElseThrow();
    }

    /** Logs as a snapshot up to 10 may find them, each of a replica of its own. */
    private static List<WriteBatch> logsBeforeASnapshot(long replicaId) {
        ReplicaKey empty = new ReplicaKey(20, replicaId);
        ReplicaKey shorter = new ReplicaKey(21, replicaId);
        ReplicaKey asLong = new ReplicaKey(22, replicaId);
        ReplicaKey longer = new ReplicaKey(23, replicaId);
        ReplicaKey cutBehind = new ReplicaKey(24, replicaId);
        ReplicaKey cutBefore = new ReplicaKey(25, replicaId);
        ReplicaKey later = new ReplicaKey(26, replicaId);
        return List.of(
                batch(state(empty, 1, HardState.EMPTY)),
                batch(append(shorter, 1, block(shorter, 1, 6, 1))),
                batch(append(asLong, 1, block(asLong, 1, 11, 3))),
                batch(append(longer, 1, block(longer, 1, 21, 1))),
                batch(append(cutBehind, 1, block(cutBehind, 1, 11, 1), block(cutBehind, 11, 21, 9))),
                batch(append(cutBefore, 1, block(cutBefore, 1, 8, 1), block(cutBefore, 8, 16, 2))),
                batch(
                        append(later, 1, block(later, 1, 16, 1), block(later, 16, 21, 2), block(later, 21, 31, 2)),
                        compact(later, 2, 15)));
    }

    @Test
    void logResetAtASnapshotDiscardsAllEntries() throws LogDbException {
        for (WriteBatch log : logsBeforeASnapshot(1)) {
            ReplicaKey key = log.writes().get(0).key();
            db().save(log);
            db().save(batch(state(key, 3, new HardState(4, 2, 0))));
            db().save(batch(beginBehind(key, 4, 10, 4)));

            assertThat(read(key, 10, 99)).as("%s", key).isEmpty();
            RecoveredLog recovered = recoveredAfterReopening(key);
            assertTerms(recovered.terms(), 10, 4);
            assertThat(recovered.hardState()).isEqualTo(new HardState(4, 2, 10));
            for (long index = 1; index < 31; index++) {
                assertThat(db().read(key, index, 99, ALL))
                        .as("%s %d", key, index)
                        .isEmpty();
            }

            db().save(batch(append(key, 5, block(key, 11, 13, 4, "new"))));
            assertThat(read(key, 11, 99)).containsExactly("11/4/i11t4new", "12/4/i12t4new");
            assertTerms(recoveredAfterReopening(key).terms(), 10, 4, 4, 4);
            assertThat(read(key, 11, 99)).containsExactly("11/4/i11t4new", "12/4/i12t4new");
        }
    }

    @Test
    void writeAppliesResetThenBlocksThenCompaction() throws LogDbException {
        for (WriteBatch log : logsBeforeASnapshot(2)) {
            ReplicaKey key = log.writes().get(0).key();
            db().save(log);
            List<EntryBlock> blocks = List.of(block(key, 11, 13, 4, "new"), block(key, 13, 14, 5, "new"));
            HardState state = new HardState(5, 0, 10);
            db().save(batch(new LogWrite(key, uid(key), 3, state, 10, blocks, 11, new LogStart(10, 4))));

            assertThat(read(key, 12, 99)).as("%s", key).containsExactly("12/4/i12t4new", "13/5/i13t5new");
            assertThat(db().read(key, 11, 99, ALL)).isEmpty();
            RecoveredLog recovered = recoveredAfterReopening(key);
            assertTerms(recovered.terms(), 11, 4, 4, 5);
            assertThat(recovered.hardState()).isEqualTo(state);
            assertThat(read(key, 12, 99)).containsExactly("12/4/i12t4new", "13/5/i13t5new");
        }
    }

    @Test
    void logResetAppliesInOrderWithinItsBatch() throws LogDbException {
        db().save(batch(append(A, 1, block(A, 1, 6, 1)), append(B, 1, block(B, 1, 6, 1))));
        db().save(batch(
                append(A, 2, block(A, 6, 16, 1), block(A, 16, 31, 2)),
                append(B, 2, block(B, 6, 9, 1)),
                beginBehind(A, 3, 20, 3),
                append(A, 4, block(A, 21, 24, 3, "old")),
                beginBehind(B, 3, 30, 2),
                beginBehind(A, 5, 12, 3, block(A, 13, 20, 3, "new")),
                append(A, 6, block(A, 18, 19, 4, "new")),
                state(A, 7, new HardState(4, 1, 0)),
                compact(A, 8, 16)));

        List<String> expected = List.of("17/3/i17t3new", "18/4/i18t4new");
        assertThat(read(A, 17, 99)).isEqualTo(expected);
        assertThat(db().read(B, 6, 99, ALL)).isEmpty();
        RecoveredLog recovered = recoveredAfterReopening(A);
        assertTerms(recovered.terms(), 16, 3, 3, 4);
        assertThat(recovered.hardState()).isEqualTo(new HardState(4, 1, 20));
        assertThat(read(A, 17, 99)).isEqualTo(expected);
        assertTerms(recoveredAfterReopening(B).terms(), 30, 2);
    }

    @Test
    void replicaRemovalAndLogResetMayShareABatch() throws LogDbException {
        db().save(batch(append(A, 1, block(A, 1, 6, 1)), append(B, 7, block(B, 1, 6, 1))));
        WriteBatch batch = new WriteBatch();
        batch.remove(A);
        batch.remove(B);
        batch.writes().add(beginBehind(B, 1, 3, 1, block(B, 4, 5, 2)));
        db().save(batch);

        assertThat(reopen().recovered()).extracting(RecoveredLog::key).containsExactly(B);
        assertThat(db().read(B, 3, 99, ALL)).isEmpty();
        assertThat(read(B, 4, 99)).containsExactly("4/2/i4t2");
    }

    @Test
    void writeThatConflictsWithALogResetIsRefused() throws LogDbException {
        db().save(batch(append(A, 5, block(A, 1, 9, 2))));
        refused(batch(beginBehind(A, 6, 20, 2, block(A, 9, 10, 2))));
        refused(batch(beginBehind(A, 6, 20, 2, block(A, 22, 23, 2))));
        refused(batch(beginBehind(A, 6, 20, 2, block(A, 21, 22, 1))));
        refused(batch(beginBehind(A, 5, 20, 2)));
        refused(batch(beginBehind(A, 6, 20, 2), compact(A, 7, 21)));
        refused(batch(new LogWrite(A, uid(B), 6, null, 20, List.of(), 0, new LogStart(20, 2))));

        assertThat(read(A, 1, 99)).hasSize(8);
        assertTerms(recoveredAfterReopening(A).terms(), 0, 0, 2, 2, 2, 2, 2, 2, 2, 2);
    }

    @Test
    void logResetFreesTheSpaceOfOldEntries() throws LogDbException {
        EntryBlock[] blocks = {large(A, 1, 1, 50_000), large(A, 2, 1, 50_000), large(A, 3, 1, 50_000)};
        db().save(batch(append(A, 1, blocks), compact(A, 2, 1)));
        db().save(batch(beginBehind(A, 3, 1, 1)));

        assertThat(db().info().liveBytes()).isLessThan(1_000);
        assertThat(reopen().info().liveBytes()).isLessThan(1_000);
    }

    final void refused(WriteBatch batch) {
        assertThatThrownBy(() -> db().save(batch)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void removalIsPermanentAndKeepsOtherReplicas() throws LogDbException {
        db().save(batch(
                new LogWrite(A, uid(A), 1, new HardState(2, 1, 0), 0, List.of(block(A, 1, 6, 1)), 0),
                append(B, 1, block(B, 1, 6, 1))));
        WriteBatch removal = new WriteBatch();
        removal.removals().add(A);
        db().save(removal);

        assertThat(db().read(A, 1, 2, ALL)).isEmpty();
        assertThat(reopen().recovered()).extracting(RecoveredLog::key).containsExactly(B);
        assertThat(db().read(A, 1, 2, ALL)).isEmpty();
        assertThat(read(B, 1, 6)).hasSize(5);
    }

    @Test
    void removingAnUnknownReplicaChangesNothing() throws LogDbException {
        WriteBatch removal = new WriteBatch();
        removal.removals().add(A);
        db().save(removal);

        assertThat(reopen().recovered()).isEmpty();
    }

    @Test
    void aReplicaWrittenAfterItsRemovalHasItsNewIncarnationOnly() throws LogDbException {
        db().save(batch(new LogWrite(A, uid(A), 9, new HardState(7, 3, 5), 5, List.of(block(A, 1, 6, 7)), 0)));
        WriteBatch again = batch(append(A, 1, block(A, 1, 3, 1, "new")));
        again.removals().add(A);
        db().save(again);

        RecoveredLog log = recoveredAfterReopening(A);

        assertThat(log.hardState()).isEqualTo(HardState.EMPTY);
        assertThat(log.lastWriteId()).isEqualTo(1);
        assertTerms(log.terms(), 0, 0, 1, 1);
        assertThat(read(A, 1, 9)).containsExactly("1/1/i1t1new", "2/1/i2t1new");
    }

    /** Merges batches, as the log writer does with those that arrive during a save. */
    @Test
    void mergedBatchesEqualBatchesSavedInSequence() throws LogDbException {
        db().save(batch(append(A, 1, block(A, 1, 6, 1)), append(B, 1, block(B, 1, 6, 1))));
        WriteBatch merged = batch(append(A, 2, block(A, 6, 7, 1)), append(B, 2, block(B, 6, 7, 1)));
        WriteBatch removal = new WriteBatch();
        removal.removals().add(A);
        removal.removals().add(B);
        merged.addAll(removal);
        merged.addAll(batch(append(B, 1, block(B, 1, 3, 1, "new"))));
        db().save(merged);

        assertThat(db().read(A, 1, 99, ALL)).isEmpty();
        assertThat(reopen().recovered()).extracting(RecoveredLog::key).containsExactly(B);
        assertThat(read(B, 1, 99)).containsExactly("1/1/i1t1new", "2/1/i2t1new");
    }

    /** The log begins after {@code base} of {@code baseTerm} and has entries of these terms. */
    static void assertTerms(TermRuns runs, long base, long baseTerm, long... terms) {
        assertThat(runs.firstIndex()).isEqualTo(base + 1);
        assertThat(runs.lastIndex()).isEqualTo(base + terms.length);
        assertThat(runs.termAt(base)).isEqualTo(baseTerm);
        for (int i = 0; i < terms.length; i++) {
            assertThat(runs.termAt(base + 1 + i)).as("term at %d", base + 1 + i).isEqualTo(terms[i]);
        }
    }
}

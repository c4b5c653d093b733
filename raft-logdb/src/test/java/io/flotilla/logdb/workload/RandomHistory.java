package io.flotilla.logdb.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.Logs;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A random history of some replicas, saved into a store under test and into its dumb twin, and compared. All from one
 * seed.
 */
public final class RandomHistory {
    /** Opens the store under test, with its existing data. */
    public interface Opener {
        LogDb open() throws LogDbException;
    }

    /** The storage under a store, with fault injection. */
    public interface FailingGround {
        /** Fails the next commit. {@code kept} decides whether its changes are stored nevertheless. */
        void failNextCommit(boolean kept);
    }

    private static final int ALL = Integer.MAX_VALUE;

    private final Random random;
    private final Opener opener;
    private final InMemoryDisk twinDisk = new InMemoryDisk();
    private final RandomBatches batches;
    private final RefusedBatches refused;
    private LogDb db;
    private LogDb twin;

    /** The ground of the store under test, if its commits are to fail now and then. */
    private @Nullable FailingGround failing;

    public RandomHistory(long seed, Opener opener) throws LogDbException {
        random = new Random(seed);
        this.opener = opener;
        batches = new RandomBatches(random);
        refused = new RefusedBatches(random);
        db = opener.open();
        twin = twinDisk.open();
    }

    /** From now on some commits fail. Their changes are either lost or stored. */
    public void failCommitsOf(FailingGround ground) {
        failing = ground;
    }

    /** Saves {@code count} batches, comparing now and then. */
    public void run(int count) throws LogDbException {
        for (int i = 0; i < count; i++) {
            if (random.nextInt(12) == 0) {
                WriteBatch bad = refused.next(batches.replicas());
                assertThatThrownBy(() -> db.save(bad), "%s, removed %s", bad.writes(), bad.removals())
                        .isInstanceOf(IllegalArgumentException.class);
            }
            WriteBatch batch = batches.next();
            if (failing != null && random.nextInt(30) == 0) {
                failCommit(failing, batch);
            } else {
                db.save(batch);
            }
            twin.save(batch);
            if (random.nextInt(4) == 0) {
                compareReads();
            }
            if (random.nextInt(12) == 0) {
                reopen();
            }
        }
        reopen();
        compareReads();
    }

    public LogDb db() {
        return db;
    }

    /**
     * Saves a batch whose commit fails. The store takes and gives nothing any more until it is opened; then the batch
     * is there, or is saved again.
     */
    private void failCommit(FailingGround ground, WriteBatch batch) throws LogDbException {
        if (batch.isEmpty()) {
            return;
        }
        boolean kept = random.nextBoolean();
        ground.failNextCommit(kept);
        ReplicaKey any = batches.replicas().get(0).key();
        assertThatThrownBy(() -> db.save(batch)).satisfies(RandomHistory::isFenced);
        assertThatThrownBy(() -> db.save(batch)).satisfies(RandomHistory::isFenced);
        assertThatThrownBy(() -> db.read(any, 1, 2, ALL)).satisfies(RandomHistory::isFenced);
        db.close();
        db = opener.open();
        if (!kept) {
            db.save(batch);
        }
    }

    private static void isFenced(Throwable e) {
        assertThat(e).isInstanceOf(LogDbException.class);
        assertThat(((LogDbException) e).reason()).isEqualTo(Reason.FENCED);
    }

    /** Closes and reopens both stores, and compares their recovered state. */
    void reopen() throws LogDbException {
        long liveBytes = db.info().liveBytes();
        db.close();
        twin.close();
        db = opener.open();
        twin = twinDisk.open();
        compareRecovered();
        assertThat(db.info().liveBytes()).as("bytes needed").isEqualTo(liveBytes);
    }

    private void compareReads() throws LogDbException {
        for (RandomBatches.Replica replica : batches.replicas()) {
            long low = replica.firstIndex() - 1 + random.nextInt(8);
            long high = low + random.nextInt(60);
            assertThat(Logs.entries(db.read(replica.key(), low, high, ALL), low, high))
                    .as("%s [%d, %d)", replica.key(), low, high)
                    .isEqualTo(Logs.entries(twin.read(replica.key(), low, high, ALL), low, high));
            long first = replica.firstIndex();
            assertThat(Logs.entries(db.read(replica.key(), first, Long.MAX_VALUE, ALL), first, Long.MAX_VALUE))
                    .as("%s from %d", replica.key(), first)
                    .isEqualTo(
                            Logs.entries(twin.read(replica.key(), first, Long.MAX_VALUE, ALL), first, Long.MAX_VALUE));
            if (low >= first && low < high && low <= replica.lastIndex()) {
                checkLimitedRead(replica.key(), low, high);
            }
        }
    }

    /**
     * A read returns at least one block, exceeds the byte limit only with that block, and has no block beyond the
     * range.
     */
    private void checkLimitedRead(ReplicaKey key, long low, long high) throws LogDbException {
        int maxBytes = random.nextInt(2_000);
        List<EntryBlock> blocks = db.read(key, low, high, maxBytes);
        assertThat(blocks)
                .as("%s [%d, %d) of %d bytes", key, low, high, maxBytes)
                .isNotEmpty();
        assertThat(blocks.get(0).firstIndex()).isLessThanOrEqualTo(low);
        EntryBlock last = blocks.get(blocks.size() - 1);
        assertThat(last.firstIndex()).isLessThan(high);
        if (blocks.size() > 1) {
            assertThat(blocks.stream().mapToLong(EntryBlock::length).sum()).isLessThanOrEqualTo(maxBytes);
        }
        long end = Math.min(high, last.lastIndex() + 1);
        assertThat(Logs.entries(blocks, low, end)).isEqualTo(Logs.entries(twin.read(key, low, end, ALL), low, end));
    }

    private void compareRecovered() {
        List<RecoveredLog> ours = db.recovered();
        List<RecoveredLog> theirs = twin.recovered();
        assertThat(ours)
                .extracting(RecoveredLog::key)
                .isEqualTo(theirs.stream().map(RecoveredLog::key).toList());
        for (int i = 0; i < ours.size(); i++) {
            RecoveredLog a = ours.get(i);
            RecoveredLog b = theirs.get(i);
            assertThat(a.hardState()).as("%s", a.key()).isEqualTo(b.hardState());
            assertThat(a.lastWriteId()).as("%s", a.key()).isEqualTo(b.lastWriteId());
            assertThat(a.groupUid()).isEqualTo(b.groupUid());
            assertThat(terms(a.terms())).as("%s", a.key()).isEqualTo(terms(b.terms()));
        }
        assertThat(db.records().keySet()).isEqualTo(twin.records().keySet());
        for (Map.Entry<String, byte[]> entry : db.records().entrySet()) {
            assertThat(entry.getValue()).isEqualTo(twin.records().get(entry.getKey()));
        }
    }

    private static List<Long> terms(TermRuns runs) {
        List<Long> result = new ArrayList<>();
        result.add(runs.firstIndex());
        for (long index = runs.firstIndex() - 1; index <= runs.lastIndex(); index++) {
            result.add(runs.termAt(index));
        }
        return result;
    }
}

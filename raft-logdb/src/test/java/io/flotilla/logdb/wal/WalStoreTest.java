package io.flotilla.logdb.wal;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.large;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.journal.Damage;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.StoreHeader;
import io.flotilla.logdb.store.StoreTally;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import org.assertj.core.api.AbstractThrowableAssert;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests data that is in the WAL, in the backing store, in both or in neither. */
class WalStoreTest {
    private static final ReplicaKey KEY = new ReplicaKey(4, 1);
    private static final int ENTRY_BYTES = 100;

    /** Entries that go behind at once. */
    private static final int LARGE_BYTES = 40_000;

    /** A record of one small entry takes a page: this many fit in a file, and all are checkpointed together. */
    private static final int PAGES = 8;

    private static final WalStore.Limits LIMITS =
            new WalStore.Limits(1, PAGES * CommitRecord.PAGE_BYTES, 80 << 10, Integer.MAX_VALUE);

    private final StoreTally tally = new StoreTally();
    private boolean late;
    private final WalDisk disk = new WalDisk(
            new InMemoryOrderedStore(),
            new InMemoryWalFiles(new Random(1), tally, LIMITS.fileBytes()),
            LIMITS,
            Compactor.Effort.DEFAULT,
            () -> late);

    @Test
    void commitsInTheWalAreReadFromMemoryAndSurviveACrash() throws LogDbException {
        LogDb db = openWithEntries(6);
        long behind = commitBehind();

        assertThat(db.read(KEY, 1, 7, Integer.MAX_VALUE)).hasSize(6);
        assertThat(tally.inFiles.sum()).isEqualTo(5);

        assertEntries(open(disk), 6);
        assertThat(commitBehind()).isEqualTo(behind + 5);
    }

    /** A replica that is re-created beside others must not find the deleted record that blocked it. */
    @Test
    void deletionIsVisibleBeforeItsCheckpoint() throws LogDbException {
        LogDb db = open(disk);
        record(db, "behind", new byte[] {1});
        record(db, "waits", new byte[] {1});
        record(db, "replaced", new byte[] {1});
        record(db, "behind", null);
        record(db, "waits", null);
        record(db, "replaced", new byte[] {2});

        assertThat(tally.inFiles.sum()).isEqualTo(5);
        StoredReplica found = Objects.requireNonNull(db.recover(KEY, List.of("behind", "waits", "replaced")));
        assertThat(found.records()).containsOnlyKeys("replaced").containsEntry("replaced", new byte[] {2});
    }

    private static void record(LogDb db, String name, byte @Nullable [] value) throws LogDbException {
        WriteBatch batch = new WriteBatch();
        batch.records().add(new WriteBatch.RecordWrite(name, value));
        db.save(batch);
    }

    @Test
    void largeBatchBypassesTheWalAndCheckpointsPendingCommits() throws LogDbException {
        LogDb db = openWithEntries(6);
        db.save(batch(append(KEY, 7, large(KEY, 7, 1, LARGE_BYTES))));

        Arrays.fill(disk.files.content(0), (byte) 0);
        assertEntries(db, 7);
        assertEntries(open(disk), 7);
    }

    @Test
    void oneFileFillsWhileTheOtherIsCheckpointedAndBothSurviveACrash() throws LogDbException {
        LogDb db = openWithEntries(2);
        late = true;
        save(db, 3, 4 + PAGES);
        assertThat(disk.background.isUnderWay()).isTrue();
        assertEntries(db, 4 + PAGES);

        disk.background.forget();
        assertEntries(open(disk), 4 + PAGES);
    }

    @Test
    void tornTailIsDiscardedPermanently() throws LogDbException {
        openWithEntries(6);
        disk.files.content(0)[4 * CommitRecord.PAGE_BYTES + 50] ^= 1;

        LogDb db = open(disk);
        assertEntries(db, 5);
        save(db, 6, 6);
        disk.files.content(0)[4 * CommitRecord.PAGE_BYTES + 50] ^= 1;
        assertEntries(open(disk), 6);
    }

    @Test
    void damagedCommitBeforeAnIntactOneIsReported() throws LogDbException {
        openWithEntries(6);
        disk.files.content(0)[CommitRecord.PAGE_BYTES + 50] ^= 1;

        assertFails(Reason.CORRUPT).hasMessageContainingAll("memory/commits0", "expected commit", "at byte 8192");
        disk.files.content(0)[CommitRecord.PAGE_BYTES + 50] ^= 1;
        assertEntries(open(disk), 6);
    }

    @Test
    void lostCheckpointIsReplayedFromTheWalOrReportedAsCorrupt() throws LogDbException {
        LogDb db = openWithEntries(3);
        NavigableMap<byte[], byte[]> earlier = Damage.copyOf(disk.behind.content());
        save(db, 4, 2 + PAGES);
        assertThat(disk.behind.content()).hasSizeGreaterThan(PAGES);
        goBackTo(earlier);
        assertEntries(open(disk), 2 + PAGES);

        LogDb again = open(disk);
        earlier = Damage.copyOf(disk.behind.content());
        save(again, 3 + PAGES, 4 + PAGES);
        goBackTo(earlier);
        assertFails(Reason.CORRUPT).hasMessageContaining("expected commit " + (3 + PAGES));
    }

    private void goBackTo(NavigableMap<byte[], byte[]> earlier) {
        disk.behind.content().clear();
        disk.behind.content().putAll(earlier);
    }

    @Test
    void aFileThatIsGoneIsNamed() throws LogDbException {
        openWithEntries(6);
        WalDisk without = new WalDisk(
                disk.behind,
                new InMemoryWalFiles(new Random(1), tally, LIMITS.fileBytes()),
                LIMITS,
                Compactor.Effort.DEFAULT,
                () -> false);

        assertThatThrownBy(() -> open(without))
                .isInstanceOfSatisfying(
                        LogDbException.class, e -> assertThat(e.reason()).isEqualTo(Reason.UNUSABLE))
                .hasMessageContainingAll("memory/commits0", "cannot read", "Restore the file");
    }

    @Test
    void aFailedFlushFencesTheStore() throws LogDbException {
        LogDb db = openWithEntries(6);
        disk.files.failNextRecord(false);

        assertFenced(() -> save(db, 7, 7));
        assertFenced(() -> save(db, 7, 7));
        assertFenced(() -> db.read(KEY, 1, 2, 1));
        assertEntries(open(disk), 6);
    }

    @Test
    void failedCheckpointFencesTheStoreAndLosesNoCommit() throws LogDbException {
        LogDb db = openWithEntries(1 + PAGES);
        disk.behind.failNextCommit(false);
        save(db, 2 + PAGES, 2 + PAGES);

        assertFenced(() -> db.read(KEY, 1, 2, 1));
        assertFenced(() -> save(db, 3 + PAGES, 3 + PAGES));
        assertEntries(open(disk), 2 + PAGES);
    }

    @Test
    void aFullStoreRefusesOpensAndGoesOn() throws LogDbException {
        LogDb db = openWithEntries(6);
        disk.behind.setFull(true);
        save(db, 7, 7);
        assertThatThrownBy(() -> db.save(batch(append(KEY, 8, large(KEY, 8, 1, LARGE_BYTES)))))
                .isInstanceOf(StoreFullException.class);
        assertThatThrownBy(() -> save(db, 8, 8)).isInstanceOf(StoreFullException.class);
        assertEntries(db, 7);

        LogDb again = open(disk);
        assertEntries(again, 7);
        disk.behind.setFull(false);
        save(again, 8, 8);
        assertEntries(open(disk), 8);
    }

    @Test
    void walWithoutDiskSpaceFallsBackToACheckpoint() throws LogDbException {
        LogDb db = openWithEntries(6);
        disk.files.needRoomForEveryWrite();
        disk.files.setFull(true);
        save(db, 7, 7);
        assertThat(commitBehind()).isEqualTo(7);

        save(db, 8, 8);
        disk.behind.setFull(true);
        assertThatThrownBy(() -> save(db, 9, 9)).isInstanceOf(StoreFullException.class);
        assertEntries(open(disk), 8);
    }

    /** The first save goes behind, and brings the files into use. */
    private LogDb openWithEntries(int last) throws LogDbException {
        LogDb db = open(disk);
        save(db, 1, last);
        return db;
    }

    private static LogDb open(WalDisk disk) throws LogDbException {
        return disk.open(() -> {});
    }

    private static void save(LogDb db, int first, int last) throws LogDbException {
        for (int index = first; index <= last; index++) {
            db.save(batch(append(KEY, index, large(KEY, index, 1, ENTRY_BYTES))));
        }
    }

    private long commitBehind() throws LogDbException {
        byte[] header = disk.behind.content().firstEntry().getValue();
        return StoreHeader.check(new ByteView(header), "memory").commit();
    }

    private static void assertEntries(LogDb db, int last) throws LogDbException {
        for (int index = 1; index <= last; index++) {
            assertThat(db.read(KEY, index, index + 1, 1)).as("entry %d", index).hasSize(1);
        }
        assertThat(db.read(KEY, last + 1, last + 2, 1)).isEmpty();
    }

    private AbstractThrowableAssert<?, ? extends Throwable> assertFails(Reason reason) {
        return assertThatThrownBy(() -> open(disk))
                .isInstanceOfSatisfying(
                        LogDbException.class, e -> assertThat(e.reason()).isEqualTo(reason));
    }

    private static void assertFenced(ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        LogDbException.class, e -> assertThat(e.reason()).isEqualTo(Reason.FENCED));
    }
}

package io.flotilla.logdb.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.StoreTally;
import io.flotilla.logdb.workload.RandomHistory;
import io.flotilla.logdb.workload.StoreSeeds;
import io.flotilla.spi.LogDb;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/**
 * Compares a store with a WAL to the reference model, under the same histories as {@code JournalProperties}. A
 * checkpoint lasts for several saves, and the process may end before it finishes.
 */
@Tag("long")
class WalProperties {
    private static final int BATCHES = 150;

    @Property(tries = 150, shrinking = ShrinkingMode.OFF)
    void storeWithCommitFilesMatchesTheModel(@ForAll long drawn) {
        StoreSeeds.run(WalProperties.class, drawn, seed -> {
            Random random = new Random(seed);
            Compactor.Effort effort = new Compactor.Effort(random.nextInt(200_000), 1 + random.nextInt(8_000));
            WalStore.Limits limits = new WalStore.Limits(
                    1 + random.nextInt(4),
                    (4 + random.nextInt(30)) * CommitRecord.PAGE_BYTES,
                    80_000 + random.nextInt(100_000),
                    random.nextInt(40_000));
            StoreTally tally = new StoreTally();
            WalDisk disk = new WalDisk(
                    new InMemoryOrderedStore(),
                    new InMemoryWalFiles(random, tally, limits.fileBytes()),
                    limits,
                    effort,
                    random::nextBoolean);
            RandomHistory history = new RandomHistory(seed, () -> {
                disk.failNoCommit();
                if (random.nextBoolean()) {
                    disk.background.forget();
                }
                return disk.open(() -> {});
            });
            history.failCommitsOf(disk::failNextCommit);
            history.run(BATCHES);
            try (LogDb db = history.db()) {
                assertThat(tally.inFiles.sum()).as("commits in files").isPositive();
                assertThat(db.info().syncs()).isGreaterThanOrEqualTo(db.info().commits());
            }
        });
    }
}

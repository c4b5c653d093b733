package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.StoreTally;
import io.flotilla.logdb.wal.InMemoryWalFiles;
import io.flotilla.logdb.wal.WalDisk;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.testkit.InMemoryDisk.FailedSave;
import io.flotilla.testkit.LogDisk;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The disk of a simulated host whose log store is the journal that ships, over an ordered store in memory. All from a
 * seed.
 */
final class JournalDisk implements LogDisk {
    private static final long EVERYTHING_IS_WASTE = 1L << 40;

    /** From moving everything all the time to hardly ever. */
    private static final List<Compactor.Effort> EFFORTS = List.of(
            new Compactor.Effort(-EVERYTHING_IS_WASTE, 500),
            new Compactor.Effort(-EVERYTHING_IS_WASTE, 20_000),
            new Compactor.Effort(0, 2_000),
            new Compactor.Effort(20_000, 5_000),
            Compactor.Effort.DEFAULT);

    private static final int TURNS_ONE_IN = 300;
    private static final int LIES_ONE_IN = 50;

    /** WAL files that are rarely checkpointed, constantly checkpointed, or never created. */
    private static final List<WalStore.Limits> LIMITS = List.of(
            new WalStore.Limits(4, 512 << 10, 192 << 10, 100 << 10),
            new WalStore.Limits(1, 64 << 10, 80 << 10, 8 << 10),
            WalStore.Limits.NO_FILES);

    private final WalDisk disk;
    private @Nullable LogDb open;

    JournalDisk(long seed, StoreTally tally) {
        Random chance = new Random(seed);
        InMemoryOrderedStore store = new InMemoryOrderedStore(chance, tally);
        store.turnBits(TURNS_ONE_IN);
        Compactor.Effort effort = EFFORTS.get(chance.nextInt(EFFORTS.size()));
        WalStore.Limits limits = LIMITS.get(chance.nextInt(LIMITS.size()));
        InMemoryWalFiles files = new InMemoryWalFiles(chance, tally, limits.fileBytes());
        if (chance.nextBoolean()) {
            files.needRoomForEveryWrite();
        }
        disk = new WalDisk(store, files, limits, effort, chance::nextBoolean);
    }

    private JournalDisk(WalDisk disk) {
        this.disk = disk;
    }

    /** A disk that occasionally loses writes that it reported as durable. */
    static JournalDisk lying(long seed) {
        JournalDisk lying = new JournalDisk(seed, new StoreTally());
        lying.disk.behind.loseCommits(LIES_ONE_IN);
        return lying;
    }

    @Override
    public LogDb open() throws LogDbException {
        if (open != null) {
            throw new IllegalStateException("the store is open");
        }
        LogDb db = disk.open(() -> open = null);
        open = db;
        return db;
    }

    @Override
    public JournalDisk copy() {
        return new JournalDisk(disk.copy());
    }

    /**
     * A transaction is durable when its commit returns, and none is open between two steps of a simulation; but a
     * checkpoint may be in progress.
     */
    @Override
    public void crash() {
        disk.failNoCommit();
        disk.background.forget();
        LogDb dead = open;
        if (dead != null) {
            try {
                dead.close();
            } catch (LogDbException e) {
                throw new IllegalStateException("a store in memory closes", e);
            }
        }
    }

    @Override
    public void setFull(boolean full) {
        disk.setFull(full);
    }

    @Override
    public void failNextSave(@Nullable FailedSave how) {
        if (how == null) {
            disk.failNoCommit();
        } else {
            disk.failNextCommit(how == FailedSave.WRITTEN);
        }
    }
}

package io.flotilla.logdb.wal;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.journal.JournalLogDb;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.function.BooleanSupplier;

/**
 * The disk of a store with WAL files, in memory: it stays while stores are opened and closed, and fails on command. All
 * from a seed.
 */
public final class WalDisk {
    public final InMemoryOrderedStore behind;
    public final InMemoryWalFiles files;
    private final WalStore.Limits limits;
    private final Compactor.Effort effort;

    private final BooleanSupplier isLate;

    /** The checkpoint in progress. */
    public LateTask background;

    /** @param isLate decides for each background task whether it is deferred */
    public WalDisk(
            InMemoryOrderedStore behind,
            InMemoryWalFiles files,
            WalStore.Limits limits,
            Compactor.Effort effort,
            BooleanSupplier isLate) {
        this.isLate = isLate;
        background = new LateTask(isLate);
        this.behind = behind;
        this.files = files;
        this.limits = limits;
        this.effort = effort;
    }

    /** Returns a copy of the durable content as a new disk without random faults. */
    public WalDisk copy() {
        return new WalDisk(behind.copy(), files.copy(), limits, effort, () -> false);
    }

    /** Opens the store on this disk. */
    public LogDb open(Runnable onClose) throws LogDbException {
        background = new LateTask(isLate);
        return new JournalLogDb(WalStore.open(behind, files, background, limits), effort, onClose);
    }

    /**
     * Fails the next save that reaches its commit, in the WAL or in the store. {@code kept} decides whether it is
     * stored nevertheless.
     */
    public void failNextCommit(boolean kept) {
        background.run(); // or it would be the one that fails
        behind.failNextCommit(kept);
        files.failNextRecord(kept);
    }

    /** While true, only writes that free space succeed. */
    public void setFull(boolean full) {
        behind.setFull(full);
        files.setFull(full);
    }

    public void failNoCommit() {
        behind.failNoCommit();
        files.failNoRecord();
    }
}

package io.flotilla.logdb.wal;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.journal.JournalLogDb;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.function.BooleanSupplier;

/** The disk of a store with WAL files, in memory: it stays while stores are opened and closed, and fails on command. All from a seed. */
public final class WalDisk {
    public final InMemoryOrderedStore behind;
    public final InMemoryWalFiles files;
    private final WalStore.Limits limits;
    private final Compactor.Effort effort;

    private final BooleanSupplier isLate;

    /** What is being taken in. */
    public LateTask background;

    /** @param isLate says of each task in the background whether it does not run at once */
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

    /** Another disk with what is durable on this one now; nothing goes wrong with it by itself. */
    public WalDisk copy() {
        return new WalDisk(behind.copy(), files.copy(), limits, effort, () -> false);
    }

    /** Opens the store with what is on the disk. */
    public LogDb open(Runnable onClose) throws LogDbException {
        background = new LateTask(isLate);
        return new JournalLogDb(WalStore.open(behind, files, background, limits), effort, onClose);
    }

    /** The next save that comes as far as its commit fails, wherever that is; {@code kept} says whether it is there after all. */
    public void failNextCommit(boolean kept) {
        background.run(); // or it would be the one that fails
        behind.failNextCommit(kept);
        files.failNextRecord(kept);
    }

    /** While true, only what makes space succeeds. */
    public void setFull(boolean full) {
        behind.setFull(full);
        files.setFull(full);
    }

    public void failNoCommit() {
        behind.failNoCommit();
        files.failNoRecord();
    }
}

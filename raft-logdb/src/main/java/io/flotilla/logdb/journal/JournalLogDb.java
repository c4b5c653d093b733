package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.SortedMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LogDb} over any ordered store. After a storage failure other than a full disk it is fenced: all later reads
 * and writes fail, because after a failed fsync the page cache may differ from the disk.
 */
public final class JournalLogDb implements LogDb {
    /** The free space is measured after this many commits, because that takes system calls. */
    private static final int COMMITS_PER_MEASUREMENT = 64;

    private final OrderedStore store;
    private final Journal journal;

    /** Runs after closing, to release the directory lock. */
    private final Runnable onClose;

    /** Held by save and close, because closing LMDB's environment during a commit crashes the process. */
    private final Object writing = new Object();

    /** Why every call is refused; null while the store is usable. */
    private volatile @Nullable LogDbException refusal;

    private final LongSupplier freeBytes;
    private volatile StoreCapacity capacity;

    /** Opens the journal in {@code store}, and takes ownership of the store. The free space is unknown. */
    public JournalLogDb(OrderedStore store, Compactor.Effort effort, Runnable onClose) throws LogDbException {
        this(store, effort, onClose, () -> -1);
    }

    /**
     * Opens the journal in {@code store}, and takes ownership of the store.
     *
     * @param freeBytes returns the free space of the store's disk, or -1 if it is unknown; called by the writer thread
     */
    public JournalLogDb(OrderedStore store, Compactor.Effort effort, Runnable onClose, LongSupplier freeBytes)
            throws LogDbException {
        this.store = store;
        this.onClose = onClose;
        this.freeBytes = freeBytes;
        journal = new Journal(store, effort);
        capacity = measureCapacity();
    }

    private StoreCapacity measureCapacity() {
        long free = freeBytes.getAsLong();
        return new StoreCapacity(
                free < 0 ? Long.MAX_VALUE : Math.max(free, free + store.fileBytes()), journal.heapBytesPerBlock());
    }

    @Override
    public String layout() {
        return "flotilla-journal-" + JournalLayout.VERSION;
    }

    @Override
    public List<RecoveredLog> recovered() {
        return journal.recovered();
    }

    @Override
    public SortedMap<String, byte[]> records() {
        return journal.records();
    }

    @Override
    public void releaseRecovered() {
        journal.releaseRecovered();
    }

    @Override
    public void save(WriteBatch batch) throws LogDbException {
        synchronized (writing) {
            commit(batch);
        }
    }

    private void commit(WriteBatch batch) throws LogDbException {
        checkUsable();
        try {
            journal.save(batch);
            if (journal.commits() % COMMITS_PER_MEASUREMENT == 0) {
                capacity = measureCapacity();
            }
        } catch (StoreFullException e) {
            capacity = measureCapacity();
            throw e;
        } catch (LogDbException e) {
            LogDbException fenced = new LogDbException(Reason.FENCED, "the store is fenced: " + e.getMessage(), e);
            refusal = fenced;
            throw fenced;
        }
    }

    /** Frees unused chunks and repacks sparse ones, which otherwise happens only along with writes. Blocks. */
    public void reclaim() throws LogDbException {
        synchronized (writing) {
            checkUsable();
            journal.reclaim();
        }
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        checkUsable();
        return journal.read(key, low, high, maxBytes);
    }

    @Override
    public StoredReplica recover(ReplicaKey key, List<String> recordKeys) throws LogDbException {
        checkUsable();
        return journal.recover(key, recordKeys);
    }

    @Override
    public LogSize sizeOf(ReplicaKey key, long lastIndex) {
        return journal.sizeOf(key, lastIndex);
    }

    @Override
    public StoreCapacity capacity() {
        return capacity;
    }

    @Override
    public StoreInfo info() {
        boolean closed = refusal != null && refusal.reason() == Reason.CLOSED;
        long commits = journal.commits();
        return new StoreInfo(commits, store.flushes(commits), closed ? 0 : store.fileBytes(), journal.liveBytes());
    }

    @Override
    public void close() {
        synchronized (writing) {
            LogDbException before = refusal;
            if (before != null && before.reason() == Reason.CLOSED) {
                return;
            }
            refusal = new LogDbException(Reason.CLOSED, store.name() + " is closed");
            store.close();
        }
        onClose.run();
    }

    private void checkUsable() throws LogDbException {
        LogDbException why = refusal;
        if (why != null) {
            throw new LogDbException(why.reason(), String.valueOf(why.getMessage()), why);
        }
    }
}

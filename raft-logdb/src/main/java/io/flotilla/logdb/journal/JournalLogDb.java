package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LogDb} over any ordered store. After a storage failure other than a full disk it is fenced: all later reads
 * and writes fail, because after a failed fsync the page cache may differ from the disk.
 */
public final class JournalLogDb implements LogDb {
    private final OrderedStore store;
    private final Journal journal;

    /** Runs after closing, to release the directory lock. */
    private final Runnable onClose;

    /** Held by save and close, because closing LMDB's environment during a commit crashes the process. */
    private final Object writing = new Object();

    /** Why every call is refused; null while the store is usable. */
    private volatile @Nullable LogDbException refusal;

    /** Opens the journal in {@code store}, and takes ownership of the store. */
    public JournalLogDb(OrderedStore store, Compactor.Effort effort, Runnable onClose) throws LogDbException {
        this.store = store;
        this.onClose = onClose;
        journal = new Journal(store, effort);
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
        } catch (StoreFullException e) {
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

package io.flotilla.logdb;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.journal.JournalLogDb;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.logdb.wal.BackgroundThread;
import io.flotilla.logdb.wal.CommitFileStore;
import io.flotilla.logdb.wal.CommitFiles;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.LogDbFactory;
import java.nio.file.Path;

/**
 * The standard log store, backed by LMDB. The JVM needs {@code --add-opens} for {@code java.base/jdk.internal.misc}.
 *
 * <p>A store needs its own directory, and creates files that only their owner can read. Interrupting a caller does not
 * affect an open store.
 */
public final class LmdbLogDb {
    private LmdbLogDb() {}

    /** Returns a factory that opens or creates the store in a directory. Data is durable when {@code save} returns. */
    public static LogDbFactory factory() {
        return directory ->
                open(directory, LmdbStore.MAP_BYTES, Compactor.Effort.DEFAULT, CommitFileStore.Limits.DEFAULT);
    }

    /** Opens a store whose map has {@code mapBytes} of addresses. */
    static LogDb open(Path directory, long mapBytes, Compactor.Effort effort, CommitFileStore.Limits limits)
            throws LogDbException {
        // The first open unpacks native libraries. If a pending interrupt broke that, the JVM would never retry it.
        boolean interrupted = Thread.interrupted();
        try {
            return openLayers(directory, mapBytes, effort, limits);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static LogDb openLayers(
            Path directory, long mapBytes, Compactor.Effort effort, CommitFileStore.Limits limits)
            throws LogDbException {
        StoreDirectory opened = StoreDirectory.open(directory);
        OrderedStore store = null;
        CommitFiles files = new DiskCommitFiles(opened.path(), limits.fileBytes());
        try {
            store = new LmdbStore(opened.path(), mapBytes);
            store = CommitFileStore.open(store, files, new BackgroundThread("flotilla-log-taker"), limits);
            return new JournalLogDb(store, effort, opened::close);
        } catch (LogDbException | RuntimeException e) {
            if (store != null) {
                store.close();
            }
            files.close();
            opened.close();
            if (e instanceof LogDbException known) {
                throw known;
            }
            throw new LogDbException(Reason.UNUSABLE, directory + ": cannot be opened: " + e, e);
        }
    }
}

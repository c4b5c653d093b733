package io.flotilla.logdb;

import io.flotilla.logdb.internal.LmdbCompaction;
import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.journal.JournalLogDb;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.logdb.wal.BackgroundThread;
import io.flotilla.logdb.wal.WalFiles;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.LogDbFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The standard log store, backed by LMDB.
 *
 * <p>A store needs its own directory, and creates files that only their owner can read. Interrupting a caller does not
 * affect an open store.
 */
public final class LmdbLogDb {
    /**
     * The system property that declares a development machine if it is {@code true}. Without it, the store refuses to
     * open on macOS, where a sync does not flush the drive's cache.
     */
    public static final String DEVELOPMENT_PROPERTY = "flotilla.development";

    private static final Compactor.Effort OFFLINE = new Compactor.Effort(4 << 20, 4 << 20);

    private LmdbLogDb() {}

    /**
     * Returns the unused space of a stopped host's log store to the file system. Safe to kill at any point. Blocks.
     *
     * @param directory the subdirectory {@code log} of the host's data directory
     * @throws LogDbException if the store is missing, in use or damaged, or there is no space for a copy of its live
     *     data
     */
    public static void compact(Path directory) throws LogDbException {
        if (!Files.isDirectory(directory)) {
            throw new LogDbException(Reason.UNUSABLE, directory + " is not a log store");
        }
        try (JournalLogDb log = openLayers(directory, LmdbStore.MAP_BYTES, OFFLINE, WalStore.Limits.NO_FILES)) {
            log.reclaim();
        }
        factory().open(directory).close(); // checkpoints the WAL
        StoreDirectory locked = StoreDirectory.open(directory);
        try {
            LmdbCompaction.rewrite(directory, List.of());
        } catch (IOException e) {
            throw new LogDbException(Reason.UNUSABLE, String.valueOf(e.getMessage()), e);
        } finally {
            locked.close();
        }
    }

    /** Returns a factory that opens or creates the store in a directory. Data is durable when {@code save} returns. */
    public static LogDbFactory factory() {
        return directory -> open(directory, LmdbStore.MAP_BYTES, Compactor.Effort.DEFAULT, WalStore.Limits.DEFAULT);
    }

    /** Opens a store with a memory map of {@code mapBytes}. */
    static LogDb open(Path directory, long mapBytes, Compactor.Effort effort, WalStore.Limits limits)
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

    private static JournalLogDb openLayers(
            Path directory, long mapBytes, Compactor.Effort effort, WalStore.Limits limits) throws LogDbException {
        checkPlatform(System.getProperty("os.name", ""), Boolean.getBoolean(DEVELOPMENT_PROPERTY));
        StoreDirectory opened = StoreDirectory.open(directory);
        OrderedStore store = null;
        WalFiles files = new DiskWalFiles(opened.path(), limits.fileBytes());
        try {
            store = new LmdbStore(opened.path(), mapBytes);
            store = WalStore.open(store, files, new BackgroundThread("flotilla-log-taker"), limits);
            return new JournalLogDb(store, effort, opened::close, () -> freeBytes(opened.path()));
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

    static void checkPlatform(String osName, boolean isDevelopment) throws LogDbException {
        if (osName.startsWith("Windows")) {
            throw new LogDbException(
                    Reason.UNUSABLE,
                    "the log store does not run on " + osName
                            + ", where LMDB would allocate its whole 1 TiB map on disk;"
                            + " use WSL2, with the data directory on its Linux file system");
        }
        if (osName.startsWith("Mac") && !isDevelopment) {
            throw new LogDbException(
                    Reason.UNUSABLE,
                    "the log store does not open on " + osName + ", where a power cut can lose acknowledged writes;"
                            + " run it on Linux, or declare a development machine with -D" + DEVELOPMENT_PROPERTY
                            + "=true");
        }
    }

    /** Returns -1 if the file system does not report its size. */
    private static long freeBytes(Path directory) {
        long free = directory.toFile().getUsableSpace();
        return free == 0 && directory.toFile().getTotalSpace() == 0 ? -1 : free;
    }
}

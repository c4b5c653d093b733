package io.flotilla.logdb;

import io.flotilla.logdb.internal.NewEnvironment;
import io.flotilla.logdb.internal.ReaderSlots;
import io.flotilla.logdb.internal.SlotsInMemory;
import io.flotilla.logdb.internal.StoreDisk;
import io.flotilla.logdb.store.StoreHeader;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.statemachine.directory.LockFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A store's directory, checked and locked before LMDB sees it: LMDB breaks if one process opens the same files twice.
 */
final class StoreDirectory {
    private static final String LOCK = "store.lock";
    private static final String LMDB_DATA = "data.mdb";

    /** The directory that a file system creates at its mount point. */
    private static final String LOST_AND_FOUND = "lost+found";

    private final Path path;
    private final LockFile lock;

    private StoreDirectory(Path path, LockFile lock) {
        this.path = path;
        this.lock = lock;
    }

    /**
     * Creates the directory if needed, accessible only to its owner, and locks it.
     *
     * @throws LogDbException FOREIGN or UNUSABLE, with the remedy in its message
     */
    static StoreDirectory open(Path configured) throws LogDbException {
        try {
            Path path = Files.isSymbolicLink(configured) ? configured.toRealPath() : configured;
            refuseLinks(path);
            if (Files.exists(path) && !Files.isDirectory(path)) {
                throw new LogDbException(Reason.UNUSABLE, path + " is not a directory: choose another path");
            }
            Files.createDirectories(path, StoreDisk.ownerOnly("rwx------"));
            if (!Files.isWritable(path)) {
                throw new LogDbException(Reason.UNUSABLE, path + " is not writable for this user");
            }
            refuseForeign(path);
            StoreDisk.checkRequirements(path, Files.exists(path.resolve(LMDB_DATA)));
            return lock(path);
        } catch (IOException e) {
            throw new LogDbException(Reason.UNUSABLE, configured + ": cannot be opened: " + e, e);
        }
    }

    Path path() {
        return path;
    }

    /** Releases the lock. */
    void close() {
        try {
            lock.close();
        } catch (IOException e) {
            // no data is lost, because the lock file is never written
        }
    }

    private static void refuseLinks(Path path) throws LogDbException, IOException {
        for (Path each : List.of(
                path.resolve(LMDB_DATA),
                path.resolve(ReaderSlots.FILE),
                path.resolve(LOCK),
                path.resolve(NewEnvironment.UNFINISHED),
                path.resolve(DiskWalFiles.NAMES.get(0)),
                path.resolve(DiskWalFiles.NAMES.get(1)),
                path.resolve(DiskWalFiles.UNFINISHED))) {
            if (Files.isSymbolicLink(each) && !SlotsInMemory.isLink(each, SlotsInMemory.MEMORY)) {
                throw new LogDbException(
                        Reason.UNUSABLE,
                        each
                                + " is a symbolic link: the log store does not follow links to its files; link the whole directory");
            }
        }
    }

    private static void refuseForeign(Path path) throws LogDbException, IOException {
        if (Files.exists(path.resolve(LMDB_DATA), LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Set<String> ours =
                Set.of(LOCK, ReaderSlots.FILE, SlotsInMemory.UNFINISHED, NewEnvironment.UNFINISHED, LOST_AND_FOUND);
        try (Stream<Path> files = Files.list(path)) {
            Path foreign = files.filter(file -> !ours.contains(String.valueOf(file.getFileName())))
                    .sorted()
                    .findFirst()
                    .orElse(null);
            if (foreign != null) {
                throw StoreHeader.foreignStoreError(path.toString(), String.valueOf(foreign.getFileName()));
            }
        }
    }

    private static StoreDirectory lock(Path path) throws LogDbException, IOException {
        LockFile lock = LockFile.tryLock(path.resolve(LOCK), StoreDisk.ownerOnly("rw-------"));
        if (lock == null) {
            throw new LogDbException(
                    Reason.UNUSABLE, path + " is in use by this or another process: stop the host that uses it first");
        }
        return new StoreDirectory(path, lock);
    }
}

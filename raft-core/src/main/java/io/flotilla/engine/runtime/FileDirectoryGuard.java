package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.statemachine.directory.LockFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** Creates the data directory if needed, and uses a lock file to exclude other hosts in this or any other process. */
public final class FileDirectoryGuard implements DirectoryGuard {
    private static final String LOCK_FILE = "LOCK";

    @Override
    public Guarded guard(Path directory) {
        try {
            if (!Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
                Files.createDirectories(directory);
                if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
                }
            }
            if (!Files.isDirectory(directory)) {
                throw new FlotillaException.BadDirectory(
                        "data directory " + directory + " is not a directory; "
                                + (Files.isSymbolicLink(directory)
                                        ? "mount or create the target of that link"
                                        : "use another path or remove the file"),
                        null);
            }
            return lock(directory);
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory(
                    "data directory " + directory + " cannot be used: " + e + "; it must be writable by this user", e);
        }
    }

    private static Guarded lock(Path directory) throws IOException {
        LockFile lock = LockFile.tryLock(directory.resolve(LOCK_FILE));
        if (lock == null) {
            throw new FlotillaException.BadDirectory(
                    "data directory " + directory
                            + " is in use by another NodeHost; stop that one or use another directory",
                    null);
        }
        return lock::close;
    }
}

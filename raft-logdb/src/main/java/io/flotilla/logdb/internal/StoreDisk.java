package io.flotilla.logdb.internal;

import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks LMDB's requirements: a file system with reliable memory maps and locks, and a loadable native library. */
public final class StoreDisk {
    private static final Set<String> REMOTE = Set.of(
            "nfs",
            "nfs4",
            "cifs",
            "smb2",
            "smb3",
            "smbfs",
            "afs",
            "ncpfs",
            "fuse.sshfs",
            "ceph",
            "fuse.ceph-fuse",
            "fuse.glusterfs",
            "9p");

    /** File systems on which overwrites need free space. */
    private static final Set<String> COPY_ON_WRITE = Set.of("btrfs", "zfs");

    private StoreDisk() {}

    static boolean isCopyOnWrite(Path directory) throws IOException {
        return COPY_ON_WRITE.contains(Files.getFileStore(directory).type());
    }

    /**
     * Checks both requirements.
     *
     * @param isMade whether the store already exists, which skips the file system check
     * @throws LogDbException UNUSABLE, with the remedy in its message
     */
    public static void checkRequirements(Path directory, boolean isMade) throws LogDbException {
        String type;
        try {
            type = Files.getFileStore(directory).type();
        } catch (IOException e) {
            throw new LogDbException(
                    Reason.UNUSABLE,
                    directory + ": no mount point is known for it (" + e.getMessage()
                            + "), as in a chroot: bind-mount the chroot on itself (mount --bind"
                            + " ROOT ROOT), then mount /proc inside it",
                    e);
        }
        String problem = isMade ? null : rejectionReason(type);
        if (problem != null) {
            throw new LogDbException(Reason.UNUSABLE, directory + problem);
        }
        requireLibrary();
    }

    /** Why a new store may not be created on this type of file system; null if the type is allowed. */
    public static @Nullable String rejectionReason(String type) {
        return REMOTE.contains(type.toLowerCase(Locale.ROOT))
                ? " is on a network file system (" + type
                        + "), where memory maps and file locks are unreliable: use a local disk"
                : null;
    }

    private static void requireLibrary() throws LogDbException {
        try {
            LmdbLibrary.load();
        } catch (LinkageError e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String reason =
                    String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
            throw new LogDbException(
                    Reason.UNUSABLE,
                    "the native library of LMDB cannot be loaded from the temporary directory "
                            + System.getProperty("lmdbjava.extract.dir", System.getProperty("java.io.tmpdir"))
                            + ", where it is unpacked (" + reason
                            + "): set -Djava.io.tmpdir to an existing, writable directory that is not mounted noexec",
                    e);
        }
    }

    public static FileAttribute<?>[] ownerOnly(String permissions) {
        boolean posix = FileSystems.getDefault().supportedFileAttributeViews().contains("posix");
        return posix
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }
}

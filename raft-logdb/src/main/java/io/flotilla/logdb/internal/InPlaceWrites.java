package io.flotilla.logdb.internal;

import java.io.IOException;
import java.nio.file.Path;
import jnr.ffi.LibraryLoader;
import jnr.ffi.byref.IntByReference;

/**
 * Turns off copy-on-write for a directory's new files on btrfs ({@code chattr +C}). Otherwise every overwrite needs
 * space, and a full disk could fail a commit after LMDB can no longer abort it. btrfs does not checksum such files,
 * but the stores do.
 */
final class InPlaceWrites {
    private static final int READ_ONLY = 0;
    private static final long GET_FLAGS = 0x80086601L; // FS_IOC_GETFLAGS
    private static final long SET_FLAGS = 0x40086602L; // FS_IOC_SETFLAGS
    private static final int IN_PLACE = 0x00800000; // FS_NOCOW_FL

    /** Public so that JNR can implement it. */
    public interface CLibrary {
        /** Opens a file. */
        int open(String path, int flags);

        /** Gets or sets the attributes of an open file. */
        int ioctl(int file, long request, IntByReference flags);

        /** Closes a file. */
        int close(int file);
    }

    private InPlaceWrites() {}

    /**
     * Applies to files created in {@code directory} from now on. Does nothing on other file systems, and ignores a
     * refusal.
     */
    static void enable(Path directory) throws IOException {
        if (StoreDisk.isCopyOnWrite(directory)) {
            try {
                enable(LibraryLoader.create(CLibrary.class).load("c"), directory.toString());
            } catch (LinkageError e) {
                // the C library has another name on this system
            }
        }
    }

    private static void enable(CLibrary c, String directory) {
        int file = c.open(directory, READ_ONLY);
        if (file < 0) {
            return;
        }
        IntByReference flags = new IntByReference();
        if (c.ioctl(file, GET_FLAGS, flags) == 0) {
            var unused = c.ioctl(file, SET_FLAGS, new IntByReference(flags.intValue() | IN_PLACE));
        }
        var unused = c.close(file);
    }
}

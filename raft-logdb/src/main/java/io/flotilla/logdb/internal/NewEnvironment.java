package io.flotilla.logdb.internal;

import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.agrona.DirectBuffer;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

/**
 * Creates an LMDB data file atomically, for a log store or a state machine. LMDB does not sync the first pages of a new
 * file, so a power failure could leave one that never opens. This class writes {@code new.mdb}, syncs and renames it,
 * and syncs the directory and its parents.
 */
public final class NewEnvironment {
    /** The temporary name of the file while it is being created. Its contents are ignored. */
    public static final String UNFINISHED = "new.mdb";

    /** The map size of a new file. LMDB records this size, but uses the one requested at the next open. */
    private static final int MAP_BYTES = 1 << 20;

    private NewEnvironment() {}

    /**
     * Creates an empty environment if there is none. Always syncs the directory, since a previous process may have died
     * before doing so. For the same reason, sync the environment after opening it. The caller must have exclusive use
     * of the directory. Blocks on disk I/O.
     *
     * @param name name of the data file
     * @param mode POSIX permissions of a new file
     * @throws org.lmdbjava.LmdbException if the environment cannot be created
     */
    public static void makeIfAbsent(Path directory, String name, int mode) throws IOException {
        LmdbLibrary.load();
        if (!Files.exists(directory.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
            make(directory, name, mode);
        }
        syncDirectories(directory);
    }

    private static void make(Path directory, String name, int mode) throws IOException {
        InPlaceWrites.enable(directory);
        Path unfinished = directory.resolve(UNFINISHED);
        Files.deleteIfExists(unfinished);
        try (Env<DirectBuffer> env = Env.builder(ByteViewProxy.INSTANCE)
                .mapSize(MAP_BYTES)
                .filePermissions(mode)
                .flags(EnvFlags.MDB_NOSUBDIR, EnvFlags.MDB_NOLOCK)
                .open(unfinished)) {
            env.sync(true);
        }
        Files.move(unfinished, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Syncs the directory and its ancestors in the same file system, which may be new too. */
    private static void syncDirectories(Path directory) throws IOException {
        Path here = directory.toAbsolutePath();
        FileStore disk = Files.getFileStore(here);
        while (here != null && Files.getFileStore(here).equals(disk)) {
            try {
                DurableFiles.sync(here);
            } catch (AccessDeniedException e) {
                // No sync is needed: the directory is another user's and so not new, or the OS syncs it itself.
                return;
            }
            here = here.getParent();
        }
    }
}

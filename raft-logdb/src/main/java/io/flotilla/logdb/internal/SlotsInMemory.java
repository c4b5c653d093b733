package io.flotilla.logdb.internal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an environment's reader table in shared memory, behind a symbolic link. LMDB writes the table through a memory
 * map. On a copy-on-write file system those writes keep needing new space, and a full disk would crash the process.
 *
 * <pre>
 *   store/lock.mdb ──→ /dev/shm/flotilla-…/DEVICE-INODE, of the directory "store"
 * </pre>
 *
 * A copy of the directory has the link too, but another inode, so it gets its own table.
 */
public final class SlotsInMemory {
    /** Linux's shared memory file system. */
    public static final Path MEMORY = Path.of("/dev/shm");

    /** The temporary name of the link while it is being created. */
    public static final String UNFINISHED = "lock.new";

    private static final String HOME = "flotilla-";

    private SlotsInMemory() {}

    /** Whether {@code path} is a link that this class created, in any process. */
    public static boolean isLink(Path path, Path memory) throws IOException {
        return target(path, memory) != null;
    }

    /**
     * Returns the table's file, creating it and the link in {@code directory} if needed. Blocks on disk I/O.
     *
     * @throws IOException if there is no shared memory, or the link cannot be created
     */
    public static Path createIfAbsent(Path directory, Path memory) throws IOException {
        Path link = directory.resolve(ReaderSlots.FILE);
        String name = name(directory);
        Path target = target(link, memory);
        if (target != null && target.endsWith(name) && Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
            return target;
        }
        Path made = Files.createFile(
                Files.createTempDirectory(memory, HOME).resolve(name), StoreDisk.ownerOnly("rw-------"));
        Path unfinished = directory.resolve(UNFINISHED);
        Files.deleteIfExists(unfinished);
        Files.createSymbolicLink(unfinished, made);
        Files.move(unfinished, link, StandardCopyOption.ATOMIC_MOVE);
        return made;
    }

    /** Removes the link and the file, unless a process has the file open and so holds LMDB's lock on its first byte. */
    public static void remove(Path directory, Path memory) throws IOException {
        Path link = directory.resolve(ReaderSlots.FILE);
        Path target = target(link, memory);
        if (target == null || !target.endsWith(name(directory))) {
            return;
        }
        try (FileChannel file = FileChannel.open(target, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
                FileLock alone = file.tryLock(0, 1, false)) {
            if (alone != null) {
                Files.delete(link);
                Files.delete(target);
                Files.delete(memory.resolve(target.getName(memory.getNameCount())));
            }
        }
    }

    private static @Nullable Path target(Path link, Path memory) throws IOException {
        if (!Files.isSymbolicLink(link)) {
            return null;
        }
        Path target = Files.readSymbolicLink(link);
        boolean isOurs = target.getNameCount() == memory.getNameCount() + 2
                && target.startsWith(memory)
                && target.getName(memory.getNameCount()).toString().startsWith(HOME)
                && target.equals(target.normalize());
        return isOurs ? target : null;
    }

    private static String name(Path directory) throws IOException {
        return Files.getAttribute(directory, "unix:dev") + "-" + Files.getAttribute(directory, "unix:ino");
    }
}

package io.flotilla.statemachine.directory;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive file lock that restricts a directory to one process, and to one user within it. The file's contents are
 * unused.
 *
 * <p>POSIX releases a process's locks on a file when it closes any descriptor of that file. A second attempt in the
 * same process is therefore rejected before it opens the file.
 *
 * <p>Thread safe and unaffected by interrupts. Blocks on file I/O, but never waits for a lock.
 */
public final class LockFile implements AutoCloseable {
    /** The files that this process has locked. Synchronize on the list to access it. */
    private static final List<Object> HELD = new ArrayList<>();

    private final Object key;
    private final FileChannel channel;

    private LockFile(Object key, FileChannel channel) {
        this.key = key;
        this.channel = channel;
    }

    /**
     * Acquires the lock, creating the file if needed.
     *
     * @param file a path in an existing directory; must not be a symbolic link
     * @param attributes attributes of a newly created file
     * @return null if this or another process already holds the lock
     * @throws IOException if the file cannot be created, opened or locked; no lock is held then
     */
    public static @Nullable LockFile tryLock(Path file, FileAttribute<?>... attributes) throws IOException {
        synchronized (HELD) {
            try {
                Files.createFile(file, attributes);
            } catch (FileAlreadyExistsException e) {
                // an earlier or the current lock holder created the file
            }
            Object key = keyOf(file);
            if (HELD.contains(key)) {
                return null;
            }
            FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
            boolean locked = false;
            try {
                locked = channel.tryLock() != null;
            } catch (OverlappingFileLockException e) {
                // other code in this process holds the lock
            } finally {
                if (!locked) {
                    channel.close();
                }
            }
            if (!locked) {
                return null;
            }
            HELD.add(key);
            return new LockFile(key, channel);
        }
    }

    /** Identifies the file under any name: by device and inode if available, which are not reused while it is open. */
    private static Object keyOf(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .fileKey();
        return key != null ? key : file.toRealPath();
    }

    /** Releases the lock. Idempotent. */
    @Override
    public void close() throws IOException {
        synchronized (HELD) {
            if (channel.isOpen()) {
                HELD.remove(key);
                channel.close();
            }
        }
    }
}

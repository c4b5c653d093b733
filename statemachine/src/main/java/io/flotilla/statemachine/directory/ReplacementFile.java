package io.flotilla.statemachine.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * A temporary file that atomically replaces its target on {@link #commit}. Only its owner can read it. Used by one
 * thread at a time; every method blocks.
 */
public final class ReplacementFile implements Closeable {
    private static final Pattern UNIQUE_NAME = Pattern.compile("\\.flotilla-[0-9a-f-]{36}\\.part");

    /**
     * The unique names that this process has open. POSIX releases a process's lock when it closes any descriptor of the
     * file, so none is opened twice.
     */
    private static final Set<String> OPEN = ConcurrentHashMap.newKeySet();

    private final Path target;
    private final Path temporary;
    private final FileChannel channel;

    private ReplacementFile(Path target, String temporaryName) throws IOException {
        this.target = target.toAbsolutePath();
        this.temporary = this.target.resolveSibling(temporaryName);
        this.channel = PrivateFiles.newFile(temporary);
    }

    /** Starts a file that has no other writer. A crash can leave a file whose name has {@code suffix} added. */
    public static ReplacementFile ofOnlyWriter(Path target, String suffix) throws IOException {
        return new ReplacementFile(target, target.getFileName() + suffix);
    }

    /**
     * Starts a file that other threads and processes may write at the same time; the last commit wins. First deletes
     * the temporary files that killed writers have left in the directory, which must exist.
     */
    public static ReplacementFile of(Path target) throws IOException {
        deleteAbandoned(target.toAbsolutePath().resolveSibling("."));
        while (true) {
            String name = ".flotilla-" + UUID.randomUUID() + ".part";
            OPEN.add(name);
            ReplacementFile file;
            try {
                file = new ReplacementFile(target, name);
            } catch (IOException | RuntimeException e) {
                OPEN.remove(name);
                throw e;
            }
            if (file.lock()) {
                return file;
            }
            file.close();
        }
    }

    /** The temporary file. */
    public Path path() {
        return temporary;
    }

    /** Writes the temporary file. The caller must not close it. */
    public FileChannel channel() {
        return channel;
    }

    /** Replaces the target. Once this returns, the file survives a power failure. */
    public void commit() throws IOException {
        channel.force(true);
        DurableFiles.replace(temporary, target); // before the close, which releases the lock
        channel.close();
    }

    /** Deletes the temporary file, unless it was committed. Idempotent. */
    @Override
    public void close() throws IOException {
        try (channel) {
            Files.deleteIfExists(temporary);
        } finally {
            OPEN.remove(String.valueOf(temporary.getFileName()));
        }
    }

    /** Marks the file as in use. Returns false if another process has just taken it for abandoned. */
    private boolean lock() {
        try {
            return channel.tryLock() != null && !Files.notExists(temporary);
        } catch (OverlappingFileLockException e) {
            return false; // this class in another class loader
        } catch (IOException | UnsupportedOperationException e) {
            return true; // on a file system without locks, no other writer can lock and delete it either
        }
    }

    private static void deleteAbandoned(Path directory) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                String name = String.valueOf(file.getFileName());
                if (UNIQUE_NAME.matcher(name).matches()
                        && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                        && OPEN.add(name)) {
                    deleteUnlessLocked(file);
                    OPEN.remove(name);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            // A directory that cannot be listed may still take the new file.
        }
    }

    private static void deleteUnlessLocked(Path file) {
        try (FileChannel other = FileChannel.open(file, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            if (other.tryLock() != null) {
                Files.delete(file);
            }
        } catch (IOException | OverlappingFileLockException | UnsupportedOperationException e) {
            // It is another user's, in use, or already gone.
        }
    }
}

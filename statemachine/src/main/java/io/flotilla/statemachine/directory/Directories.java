package io.flotilla.statemachine.directory;

import io.flotilla.statemachine.PrivateFiles;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** Operations on directories. They block, and follow no symbolic link below the directory that they are given. */
public final class Directories {
    private Directories() {}

    /** Makes the creations, renames and deletions in a directory durable. Ignores interrupts. */
    public static void sync(Path directory) throws IOException {
        // An interrupt would close a FileChannel before the sync.
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Creates a directory and its parents if need be, and makes its name and those of the new parents durable. */
    static void createDurably(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent != null) {
            if (!Files.isDirectory(parent)) {
                createDurably(parent);
            }
            PrivateFiles.createDirectories(directory);
            sync(parent);
        }
    }

    /** The entries of a directory, in ascending order. */
    public static List<Path> list(Path directory) throws IOException {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> all = Files.newDirectoryStream(directory)) {
            all.forEach(entries::add);
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        entries.sort(null);
        return entries;
    }

    /** Deletes a file, or a directory with all that it holds, if it exists. Another thread may be deleting it too. */
    public static void delete(Path path) throws IOException {
        try {
            if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                for (Path entry : list(path)) {
                    delete(entry);
                }
            }
            Files.deleteIfExists(path);
        } catch (NoSuchFileException e) {
            // it is gone, as wanted
        }
    }
}

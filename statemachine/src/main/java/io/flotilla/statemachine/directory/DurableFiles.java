package io.flotilla.statemachine.directory;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Objects;

/** File operations whose effect survives a power failure once they return. They block. */
public final class DurableFiles {
    private DurableFiles() {}

    /** Syncs a file, or the creations, renames and deletions in a directory. Ignores interrupts. */
    public static void sync(Path path) throws IOException {
        // An interrupt would close a FileChannel before the sync.
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(path, READ)) {
            channel.force(true);
        }
    }

    /** Creates a directory and its parents for their owner only, unless the directory exists. */
    public static void createIfMissing(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            create(directory);
        }
    }

    /** As {@link #createIfMissing}, but also syncs an existing name, which a killed process may have left unsynced. */
    static void create(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            createIfMissing(parent);
            PrivateFiles.createDirectories(directory);
            sync(parent);
        }
    }

    /** Atomically replaces {@code target} with {@code source}, which must be synced and in the same directory. */
    public static void replace(Path source, Path target) throws IOException {
        Files.move(source, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(Objects.requireNonNull(target.toAbsolutePath().getParent()));
    }

    /** Atomically replaces a file. A crash can leave a temporary file, whose name has {@code temporarySuffix} added. */
    public static void write(Path file, String temporarySuffix, byte[] bytes) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + temporarySuffix);
        try (FileChannel out = FileChannel.open(temporary, CREATE, WRITE, TRUNCATE_EXISTING)) {
            for (ByteBuffer rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) {
                out.write(rest);
            }
            out.force(true);
        }
        replace(temporary, file);
    }
}

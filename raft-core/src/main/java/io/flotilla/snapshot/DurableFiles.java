package io.flotilla.snapshot;

import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.jspecify.annotations.Nullable;

/** File operations whose effect survives a power failure. They block, and ignore interrupts. */
public final class DurableFiles {
    private DurableFiles() {}

    /**
     * Makes the creations, renames and deletions in a directory durable. Does nothing for null, the parent of the root.
     */
    public static void syncDirectory(@Nullable Path directory) throws IOException {
        if (directory != null) {
            Directories.sync(directory);
        }
    }

    /** Atomically replaces {@code target} with {@code source}, which must be synced and in the same directory. */
    public static void replace(Path source, Path target) throws IOException {
        Files.move(source, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        syncDirectory(target.toAbsolutePath().getParent());
    }
}

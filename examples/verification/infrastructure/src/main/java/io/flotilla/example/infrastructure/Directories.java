package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Creates and deletes the data directories of a run. */
public final class Directories {
    private Directories() {}

    /** Creates {@code directory}, or empties it if it exists. */
    public static void makeEmpty(Path directory) {
        remove(directory);
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Deletes a directory tree if it exists. */
    public static void remove(Path directory) {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> below = Files.walk(directory)) {
            for (Path path : below.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As {@link #remove}, but only prints a failure to standard error. */
    public static void removeOrWarn(Path directory) {
        try {
            remove(directory);
        } catch (UncheckedIOException e) {
            System.err.println("cannot remove " + directory + ": " + e.getMessage());
        }
    }
}

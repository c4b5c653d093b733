package io.flotilla.statemachine.directory;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Operations on directories. They block, and follow no symbolic link below the directory that they are given. */
public final class Directories {
    private Directories() {}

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

    /** The names in a directory, in ascending order, without the one of a new file system; empty if it is missing. */
    public static List<String> namesIn(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return List.of();
        }
        return list(directory).stream()
                .map(entry -> entry.getFileName().toString())
                .filter(name -> !name.equals("lost+found"))
                .sorted()
                .toList();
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

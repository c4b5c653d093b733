package io.flotilla.example.kv.store;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Syncs directories. The library's {@code DurableFiles} is not part of its public API. */
public final class Directories {
    private Directories() {}

    /** Makes the creations, renames and deletions in a directory durable. */
    public static void sync(Path directory) throws IOException {
        try (FileChannel entries = FileChannel.open(directory, StandardOpenOption.READ)) {
            entries.force(true);
        }
    }
}

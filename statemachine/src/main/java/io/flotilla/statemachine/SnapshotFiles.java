package io.flotilla.statemachine;

import java.nio.file.Path;

/**
 * Adds external files to a snapshot. Valid only during {@code saveSnapshot}, on the calling thread. Not available to
 * on-disk state machines.
 */
public interface SnapshotFiles {
    /**
     * Adds a file. The caller may delete or replace it once this call returns, but must not write to it: it may be
     * hard-linked now, and copied after {@code saveSnapshot} returns. A file on another file system than the host's
     * directory is first copied there, into at most half of the free space.
     *
     * @param fileId an id that is unique within the snapshot
     * @param file a regular file
     * @param metadata 0 to 1,048,568 bytes, copied and passed back at recovery
     * @throws IllegalArgumentException if the id is in use, the path is not a regular file, or the metadata is too
     *     large
     * @throws java.io.UncheckedIOException if the file cannot be linked or copied; the snapshot then fails
     */
    void add(long fileId, Path file, byte[] metadata);
}

package io.flotilla.statemachine;

import java.nio.file.Path;

/**
 * Adds external files to a snapshot. Valid only during {@code saveSnapshot}, on the calling thread. Not available to
 * on-disk state machines.
 */
public interface SnapshotFiles {
    /**
     * Adds a file. It is opened now and copied after {@code saveSnapshot} returns, so its contents must not change.
     *
     * @param fileId an id that is unique within the snapshot
     * @param file a regular file
     * @param metadata 0 to 1,048,568 bytes, copied and passed back at recovery
     * @throws IllegalArgumentException if the id is in use, the path is not a regular file, or the metadata is too
     *     large
     */
    void add(long fileId, Path file, byte[] metadata);
}

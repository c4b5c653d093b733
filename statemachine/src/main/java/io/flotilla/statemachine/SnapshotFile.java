package io.flotilla.statemachine;

import java.nio.file.Path;

/**
 * An external file of the snapshot being restored.
 *
 * @param fileId the id passed to {@link SnapshotFiles#add}
 * @param file its current path; copy or link the file to keep it, since the engine may delete it after recovery
 * @param metadata the metadata passed to {@link SnapshotFiles#add}
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record SnapshotFile(long fileId, Path file, byte[] metadata) {}

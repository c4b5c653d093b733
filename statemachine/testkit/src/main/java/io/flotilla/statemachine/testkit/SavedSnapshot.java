package io.flotilla.statemachine.testkit;

import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A snapshot for one recovery: the stream and copies of the external files, handled as the engine handles them. */
final class SavedSnapshot implements SnapshotFiles {
    private static final int MAX_METADATA_BYTES = (1 << 20) - Long.BYTES;

    private final ByteArrayOutputStream stream = new ByteArrayOutputStream();
    private final SortedMap<Long, SnapshotFile> files = new TreeMap<>();
    private final Path directory;

    private SavedSnapshot(Path directory) {
        this.directory = directory;
    }

    /** Takes a snapshot, copying its external files to a new directory in {@code root}. */
    static SavedSnapshot of(ManagedStateMachine machine, @Nullable Object context, Path root, StopSignal stop)
            throws Exception {
        SavedSnapshot snapshot = new SavedSnapshot(Files.createTempDirectory(root, "snapshot"));
        machine.saveSnapshot(context, snapshot.stream, snapshot, stop);
        return snapshot;
    }

    @Override
    public void add(long fileId, Path file, byte[] metadata) {
        if (!Files.isRegularFile(file)) {
            throw new IllegalArgumentException("snapshot file " + fileId + " is not a regular file: " + file);
        }
        if (files.containsKey(fileId)) {
            throw new IllegalArgumentException("snapshot file " + fileId + " was already added");
        }
        if (metadata.length > MAX_METADATA_BYTES) {
            throw new IllegalArgumentException("snapshot file " + fileId + " has " + metadata.length
                    + " bytes of metadata; the limit is " + MAX_METADATA_BYTES);
        }
        try {
            Path copy = Files.copy(file, directory.resolve(Long.toString(fileId)));
            files.put(fileId, new SnapshotFile(fileId, copy, metadata.clone()));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot copy snapshot file " + file, e);
        }
    }

    /**
     * Recovers {@code machine}, then deletes the external files, so that a state machine that still needs them fails.
     */
    void restore(ManagedStateMachine machine) throws Exception {
        machine.recoverFromSnapshot(
                new ByteArrayInputStream(stream.toByteArray()), List.copyOf(files.values()), () -> false);
        for (SnapshotFile file : files.values()) {
            Files.deleteIfExists(file.file());
        }
    }
}

package io.flotilla.snapshot;

import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.directory.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.agrona.collections.LongArrayList;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * The files that a state machine adds to one snapshot. Each is linked or copied into a scratch directory at once, with
 * its metadata, so the state machine may delete it. Only the ids stay in memory, and no file stays open. Not thread
 * safe.
 */
final class AddedFiles implements SnapshotFiles, Closeable {
    private static final int MAX_METADATA_BYTES = SnapshotWriter.MAX_BLOCK_BYTES - Long.BYTES;

    private final Path directory;
    private final SnapshotMeter meter;
    private final LongHashSet known = new LongHashSet();
    private final LongArrayList ids = new LongArrayList();
    private @Nullable IOException failure;
    private long copiedBytes;

    /** @param directory is created for the first file, and deleted by {@link #close} */
    AddedFiles(Path directory, SnapshotMeter meter) {
        this.directory = directory;
        this.meter = meter;
    }

    @Override
    public void add(long fileId, Path file, byte[] metadata) {
        if (!Files.isRegularFile(file)) {
            throw new IllegalArgumentException("file " + fileId + " of a snapshot must be a regular file: " + file);
        }
        if (metadata.length > MAX_METADATA_BYTES) {
            throw new IllegalArgumentException("metadata of file " + fileId + " has " + metadata.length
                    + " bytes, at most " + MAX_METADATA_BYTES + " are allowed");
        }
        if (!known.add(fileId)) {
            throw new IllegalArgumentException("file " + fileId + " was already added to this snapshot");
        }
        ids.addLong(fileId);
        try {
            PrivateFiles.createDirectories(directory);
            Files.write(metadataOf(fileId), metadata);
            linkOrCopy(file, contentOf(fileId));
            meter.add(1 + metadata.length);
        } catch (IOException e) {
            failure = e;
            throw new UncheckedIOException("file " + fileId + " cannot be added to the snapshot: " + file, e);
        }
    }

    private void linkOrCopy(Path file, Path target) throws IOException {
        try {
            Files.createLink(target, file.toRealPath());
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            copy(file, target); // the file is on another file system, or may not be linked
        }
    }

    /** The scratch directory is on the log's disk, so the copies must leave at least as much space as they take. */
    private void copy(Path file, Path target) throws IOException {
        long length = Files.size(file);
        long free = Files.getFileStore(directory).getUsableSpace();
        copiedBytes += length;
        if (copiedBytes > free - length) {
            throw new IOException(file + " cannot be linked, and the copies of " + copiedBytes
                    + " bytes would take more than half of the free space in " + directory
                    + "; keep the files on that file system, or write them to the snapshot's stream");
        }
        try (InputStream in = meter.measure(Files.newInputStream(file));
                OutputStream out = Files.newOutputStream(target)) {
            in.transferTo(out);
        }
    }

    /** Appends the files in the order of their ids. Fails if one could not be added, whatever the caller did then. */
    void writeTo(SnapshotWriter writer) throws IOException {
        if (failure != null) {
            throw failure;
        }
        long[] ascending = ids.toLongArray();
        Arrays.sort(ascending);
        for (long id : ascending) {
            try (InputStream content = Files.newInputStream(contentOf(id))) {
                writer.addFile(id, Files.readAllBytes(metadataOf(id)), content);
            }
        }
    }

    private Path contentOf(long id) {
        return directory.resolve("file-" + Long.toUnsignedString(id));
    }

    private Path metadataOf(long id) {
        return directory.resolve("metadata-" + Long.toUnsignedString(id));
    }

    @Override
    public void close() throws IOException {
        for (int i = 0; i < ids.size(); i++) {
            Files.deleteIfExists(contentOf(ids.getLong(i)));
            Files.deleteIfExists(metadataOf(ids.getLong(i)));
        }
        if (!ids.isEmpty()) {
            Files.deleteIfExists(directory);
        }
    }
}

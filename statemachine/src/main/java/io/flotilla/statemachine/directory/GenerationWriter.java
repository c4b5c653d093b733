package io.flotilla.statemachine.directory;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot's state into a new generation, as it arrives. An archive is unpacked. A stream of rows is kept in a
 * file until {@link #loadRows}. Not thread safe.
 */
public final class GenerationWriter extends OutputStream {
    private static final String ROWS = "rows";

    private final Path generation;
    private final boolean acceptsRows;
    private final DirectoryUnpacker unpacker;
    private final Runnable onSynced;
    private final ByteArrayOutputStream start = new ByteArrayOutputStream();
    private @Nullable FileChannel rows;
    private long unsyncedBytes;

    /** @param onSynced is called after each sync, on any thread */
    public GenerationWriter(ReplicaDirectory directory, String name, boolean acceptsRows, Runnable onSynced) {
        this.generation = directory.generation(name);
        this.acceptsRows = acceptsRows;
        this.unpacker = new DirectoryUnpacker(directory.stateOf(name), onSynced);
        this.onSynced = onSynced;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int count = Math.min(length, RowLoader.MAGIC.length() - start.size());
        start.write(bytes, offset, count);
        if (count > 0 && start.size() == RowLoader.MAGIC.length()) {
            if (acceptsRows && start.toString(US_ASCII).equals(RowLoader.MAGIC)) {
                rows = FileChannel.open(
                        generation.resolve(ROWS), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            }
            pass(start.toByteArray(), 0, start.size());
        }
        pass(bytes, offset + count, length - count);
    }

    private void pass(byte[] bytes, int offset, int length) throws IOException {
        if (rows == null) {
            unpacker.write(bytes, offset, length);
            return;
        }
        Channels.newOutputStream(rows).write(bytes, offset, length);
        unsyncedBytes += length;
        if (unsyncedBytes >= DirectoryUnpacker.SYNC_BYTES) {
            rows.force(false);
            onSynced.run();
            unsyncedBytes = 0;
        }
    }

    /** Makes the content durable, and checks that an archive was complete. Blocks. */
    public void finish() throws IOException {
        if (rows == null) {
            unpacker.finish();
        } else {
            rows.force(true);
            DurableFiles.sync(generation);
        }
    }

    /** Closes the open file. It deletes nothing. */
    @Override
    public void close() throws IOException {
        unpacker.close();
        if (rows != null) {
            rows.close();
        }
    }

    /**
     * Turns a finished generation's rows into its state, if it has any. Call it before the switch. Repeatable after a
     * crash, because the rows are deleted only when the state is durable, and durably before the state can change.
     *
     * @param loader null if the state machine cannot load rows
     */
    public static void loadRows(ReplicaDirectory directory, String name, @Nullable RowLoader loader, StopSignal stop)
            throws IOException, StoppedException {
        Path file = directory.generation(name).resolve(ROWS);
        if (Files.exists(file)) {
            if (loader == null) {
                throw DirectoryArchive.otherType();
            }
            for (Path leftover : Directories.list(directory.stateOf(name))) {
                Directories.delete(leftover);
            }
            try (InputStream in = Files.newInputStream(file)) {
                loader.load(in, directory.stateOf(name), stop);
            }
            Files.delete(file);
        }
        if (loader != null) {
            DurableFiles.sync(directory.generation(name)); // a killed process may have left the deletion unsynced
        }
    }
}

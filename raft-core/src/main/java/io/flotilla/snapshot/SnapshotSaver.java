package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.statemachine.SnapshotFiles;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes one snapshot to a durable file, and separates storage failures from state machine failures. An exception of
 * the storage becomes a {@link SnapshotStorageException}, even if the state machine catches or wraps it. Used once, by
 * one thread; any thread may call {@link #written}.
 */
public final class SnapshotSaver {
    /** Writes the state machine's state into the snapshot. */
    @FunctionalInterface
    public interface State {
        void writeTo(OutputStream out, SnapshotFiles files) throws Exception;
    }

    private final SnapshotStorage storage;
    private @Nullable Exception fault;
    private volatile long written;
    private long checksum;

    public SnapshotSaver(SnapshotStorage storage) {
        this.storage = storage;
    }

    /** The number of bytes written so far. Thread safe. */
    public long written() {
        return written;
    }

    /** Checksum of the file that {@link #save} has made. */
    public long checksum() {
        return checksum;
    }

    /**
     * Blocks until the file is durable under {@code name}; after an exception, no file is left.
     *
     * @return length of the file in bytes
     * @throws SnapshotStorageException if the storage failed
     * @throws Exception what {@code state} threw
     */
    public long save(String name, SnapshotHeader header, State state) throws Exception {
        try (NewFile file = create(name)) {
            SnapshotWriter writer = new SnapshotWriter(new Guarded(file), header);
            try {
                state.writeTo(writer, writer);
                requireNoFault(); // the state machine may have caught the storage's exception
                return finish(writer, file);
            } finally {
                writer.closeAddedFiles();
            }
        } catch (Throwable e) { // the state machine may have wrapped the storage's exception in an Error
            requireNoFault();
            throw e;
        }
    }

    private NewFile create(String name) throws IOException {
        try {
            return storage.create(name);
        } catch (IOException | RuntimeException e) {
            fault = e;
            throw e;
        }
    }

    private long finish(SnapshotWriter writer, NewFile file) throws IOException {
        try {
            long length = writer.finish();
            checksum = writer.checksum();
            file.commit();
            return length;
        } catch (IOException | RuntimeException e) {
            fault = e;
            throw e;
        }
    }

    private void requireNoFault() throws SnapshotStorageException {
        if (fault != null) {
            throw new SnapshotStorageException(fault);
        }
    }

    /** A stream that records any failure of the storage. */
    private final class Guarded extends OutputStream {
        private final OutputStream out;

        Guarded(OutputStream out) {
            this.out = out;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        @SuppressWarnings("NonAtomicVolatileUpdate") // only one thread writes the field
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                out.write(bytes, offset, length);
            } catch (IOException | RuntimeException e) {
                fault = e;
                throw e;
            }
            written += length;
        }
    }
}

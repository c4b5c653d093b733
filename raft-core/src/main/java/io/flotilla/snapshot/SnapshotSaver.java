package io.flotilla.snapshot;

import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.Checkpoint;
import io.flotilla.statemachine.directory.DirectoryArchive;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Writes one snapshot to a durable file, and separates storage failures from state machine failures. Whatever the
 * storage throws becomes a {@link SnapshotStorageException}, even if the state machine catches or wraps it. Used once,
 * by one thread.
 */
public final class SnapshotSaver {
    /** Writes the state machine's state into the snapshot. */
    @FunctionalInterface
    public interface State {
        void writeTo(OutputStream out, SnapshotFiles files) throws Exception;
    }

    private final HostSnapshots storage;
    private final Path scratch;
    private final SnapshotMeter meter = new SnapshotMeter();
    private @Nullable Throwable fault;
    private long checksum;

    /** @param scratch a directory for the files that state machines add; it is created when needed */
    public SnapshotSaver(HostSnapshots storage, Path scratch) {
        this.storage = storage;
        this.scratch = scratch;
    }

    public SnapshotMeter meter() {
        return meter;
    }

    /** Checksum of the file that {@link #save} has made. */
    public long checksum() {
        return checksum;
    }

    /**
     * Reads an existing snapshot. Blocks.
     *
     * @throws IOException if it is missing or damaged
     */
    public void verify(String name, long expectedChecksum) throws IOException {
        try (StoredFile file = meter.measure(storage.open(name))) {
            new SnapshotReader(file).verify(expectedChecksum);
        }
    }

    /**
     * Blocks until the file is durable under {@code name}. After an exception, the caller must delete that name.
     *
     * @param state is not called if the file cannot be created
     * @return length of the file in bytes
     * @throws SnapshotStorageException if the storage failed
     * @throws Exception what {@code state} threw
     */
    public long save(String name, SnapshotHeader header, State state) throws Exception {
        try (AddedFiles files = new AddedFiles(scratch.resolve(name), meter);
                NewFile file = callStorage(() -> storage.create(name))) {
            SnapshotWriter writer =
                    new SnapshotWriter(new Guarded(file, name.endsWith(SnapshotRecord.TRANSFER_SUFFIX)), header, meter);
            state.writeTo(writer, files);
            requireNoFault(); // the state machine may have caught the storage's exception
            files.writeTo(writer);
            long length = writer.finish();
            checksum = writer.checksum();
            return callStorage(() -> {
                file.commit();
                return length;
            });
        } catch (Throwable e) { // the state machine may have wrapped the storage's exception in an Error
            requireNoFault();
            throw e;
        }
    }

    /**
     * Finishes a checkpoint, and makes it readable under {@code name} without copying it. Blocks; runs user code. After
     * an exception, the checkpoint is deleted.
     *
     * @return length of the snapshot in bytes
     */
    public long save(String name, SnapshotHeader header, Checkpoint checkpoint, StopSignal stop) throws Exception {
        try {
            DirectoryArchive archive = checkpoint.finish(meter.countChecks(stop));
            DirectorySnapshot snapshot = new DirectorySnapshot(header, archive, meter, stop);
            checksum = snapshot.checksum();
            storage.publish(name, snapshot, checkpoint);
            return snapshot.length();
        } catch (Throwable e) {
            try {
                checkpoint.delete();
            } catch (IOException notDeleted) {
                e.addSuppressed(notDeleted);
            }
            throw e;
        }
    }

    private <T> T callStorage(SnapshotMeter.StorageCall<T> call) throws IOException {
        try {
            return meter.inStorage(call);
        } catch (Throwable e) {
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
        private static final int CHECK_BYTES = 1 << 20;

        private final OutputStream out;
        private long writtenBytes;
        /** The length up to which the file may grow without another look at the disk. */
        private long allowedBytes;

        /** @param forTransfer whether the file frees no log, and so must not take the disk's last space */
        Guarded(OutputStream out, boolean forTransfer) {
            this.allowedBytes = forTransfer ? CHECK_BYTES : Long.MAX_VALUE;
            this.out = out;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            callStorage(() -> {
                writtenBytes += length;
                if (writtenBytes > allowedBytes) {
                    storage.space().requireForSave(writtenBytes, (long) length + CHECK_BYTES);
                    allowedBytes = writtenBytes + CHECK_BYTES;
                }
                out.write(bytes, offset, length);
                return length;
            });
        }
    }
}
